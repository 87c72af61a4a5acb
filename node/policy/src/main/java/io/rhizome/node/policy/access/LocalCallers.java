// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which callers of a port count as programs of this machine. A reverse proxy calls from
 * here too, but for strangers. It is known by a forwarding header, or else by its account.
 * Thread-safe.
 *
 * @param containers accepts the addresses of trusted containers
 * @param trustsProxies true if the proxies on this machine check their clients themselves
 * @param accounts finds the account of a connection, by its client's and its server's address
 */
public record LocalCallers(
    Predicate<InetAddress> containers,
    boolean trustsProxies,
    BiFunction<InetSocketAddress, InetSocketAddress, CallerAccount> accounts) {
  /** The headers with which a proxy names its client. */
  public static final List<String> PROXY_HEADERS =
      List.of("forwarded", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip");

  /** Returns the rules of a port that knows only loopback. */
  public static LocalCallers loopback() {
    return new LocalCallers(address -> false, true, (client, server) -> CallerAccount.UNKNOWN);
  }

  /** Returns whether a caller is on loopback or in a trusted container, and no stranger's proxy. */
  public boolean includes(@Nullable SocketAddress from) {
    if (from instanceof ProxiedAddress through) {
      return trustsProxies && includes(through.proxy());
    }
    return from instanceof InetSocketAddress socket
        && socket.getAddress() != null
        && (socket.getAddress().isLoopbackAddress() || containers.test(socket.getAddress()));
  }

  /**
   * Returns the source of a connection's calls: a {@link ProxiedAddress} if its client is a system
   * service. A port asks once for each connection.
   */
  public SocketAddress sourceOf(InetSocketAddress client, InetSocketAddress server) {
    return !trustsProxies
            && PortAuthenticator.isLoopback(client)
            && accounts.apply(client, server) == CallerAccount.SERVICE
        ? ProxiedAddress.ofService(client)
        : client;
  }

  /** Returns whether a caller is the client of a proxy on this machine, and so needs a key. */
  public boolean needsKey(@Nullable SocketAddress from) {
    return !trustsProxies && from instanceof ProxiedAddress through && includes(through.proxy());
  }

  /** Decides about a caller without a key whom the port would let in. */
  void checkKeyless(@Nullable SocketAddress from) throws AccessException {
    if (from instanceof ProxiedAddress through && needsKey(through)) {
      throw new AccessException(
          AccessException.Reason.NO_KEY,
          "%s needs an API key: send 'authorization: Bearer rzk1...'; an operator makes one with: `rhizome key create`. If no proxy on the node's machine lets strangers in, set http.proxiedClients to open, and list the proxy's origin in http.corsOrigins"
              .formatted(
                  through.isPresumed()
                      ? "a system service may be a proxy, so its call"
                      : "a call through a proxy"));
    }
  }
}
