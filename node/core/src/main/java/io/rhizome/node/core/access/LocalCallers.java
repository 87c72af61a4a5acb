// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.access;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Decides which callers of a port count as programs of this machine. Thread-safe. */
public final class LocalCallers {
  /** The time for which the last keyless call through a proxy is reported. */
  private static final long REPORT_NANOS = TimeUnit.HOURS.toNanos(1);

  private final Predicate<InetAddress> containers;
  private final Proxied proxied;
  private final LongSupplier nanoClock;
  private volatile @Nullable Long keylessNanos;

  /** The treatment of callers that came through a reverse proxy on this machine. */
  public enum Proxied {
    /** They count as this machine's programs, and that is a problem. */
    WARN,
    /** They need API keys. */
    KEYS,
    /** They count as this machine's programs, because the proxy checks them. */
    OPEN
  }

  /** Creates the rules. {@code containers} accepts the addresses of trusted containers. */
  public LocalCallers(Predicate<InetAddress> containers, Proxied proxied, LongSupplier nanoClock) {
    this.containers = containers;
    this.proxied = proxied;
    this.nanoClock = nanoClock;
  }

  /** Returns the rules of a port that knows only loopback. */
  public static LocalCallers loopback() {
    return new LocalCallers(address -> false, Proxied.OPEN, () -> 0);
  }

  /** Returns whether a caller is on loopback or in a trusted container, and no stranger's proxy. */
  public boolean includes(@Nullable SocketAddress from) {
    if (from instanceof ProxiedAddress through) {
      return proxied != Proxied.KEYS && includes(through.proxy());
    }
    return from instanceof InetSocketAddress socket
        && socket.getAddress() != null
        && (socket.getAddress().isLoopbackAddress() || containers.test(socket.getAddress()));
  }

  /** Decides about a caller without a key whom the port would let in. */
  void checkKeyless(@Nullable SocketAddress from) throws AccessException {
    if (!(from instanceof ProxiedAddress through) || !includes(through.proxy())) {
      return;
    }
    if (proxied == Proxied.KEYS) {
      throw new AccessException(
          AccessException.Reason.NO_KEY,
          "a call through a proxy needs an API key: send 'authorization: Bearer rzk1...'; an operator makes one with: rhizome key create");
    }
    if (proxied == Proxied.WARN) {
      keylessNanos = nanoClock.getAsLong();
    }
  }

  public Optional<Problem> problem() {
    Long last = keylessNanos;
    return last == null || nanoClock.getAsLong() - last >= REPORT_NANOS
        ? Optional.empty()
        : Optional.of(
            ProblemKind.PROXY_OPEN.ofThisNode(
                "clients without an API key reach the node through a reverse proxy on its machine",
                "give them keys with `rhizome key create NAME`, and restart the node with the setting `http.proxiedClients: keys`; or with `open`, if the proxy checks its clients"));
  }
}
