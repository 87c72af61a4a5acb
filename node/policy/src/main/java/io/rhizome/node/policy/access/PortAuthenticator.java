// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import io.rhizome.gossip.Bytes;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.policy.access.AccessException.Reason;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates the calls of one public port. Thread-safe and non-blocking.
 *
 * @param access the access rules
 * @param keysByDefault true if clients need keys unless policy opens the port, as on ports off
 *     loopback
 * @param trustsLoopback true if callers on loopback are treated as at a loopback port. All others
 *     then need keys, even if policy opens the ports, because nobody chose to expose this one
 * @param local says who else counts as a caller on loopback, and who does not
 */
public record PortAuthenticator(
    Access access, boolean keysByDefault, boolean trustsLoopback, LocalCallers local) {
  /** Creates the authenticator of a port that knows neither containers nor proxies. */
  public PortAuthenticator(Access access, boolean keysByDefault, boolean trustsLoopback) {
    this(access, keysByDefault, trustsLoopback, LocalCallers.loopback());
  }

  /** Creates the authenticator of a port that treats all callers alike. */
  public PortAuthenticator(Access access, boolean keysByDefault) {
    this(access, keysByDefault, false);
  }

  /** Returns whether a connection comes from this machine's loopback interface. */
  public static boolean isLoopback(@Nullable SocketAddress from) {
    return from instanceof InetSocketAddress socket
        && socket.getAddress() != null
        && socket.getAddress().isLoopbackAddress();
  }

  /**
   * Identifies the caller and checks a permission.
   *
   * @param from the client's address; anything but an IP address is rejected
   * @param shown see {@link KeyText#fromHeaders}
   * @param certificate SHA-256 of the client certificate's public key, if any
   */
  public Caller require(
      Permission permission,
      @Nullable SocketAddress from,
      @Nullable String shown,
      @Nullable Bytes certificate)
      throws AccessException {
    SocketAddress peer = from instanceof ProxiedAddress through ? through.proxy() : from;
    if (!(peer instanceof InetSocketAddress socket) || socket.getAddress() == null) {
      throw new AccessException(Reason.NOT_ALLOWED, "this port accepts only calls over TCP");
    }
    InetAddress address = socket.getAddress();
    boolean here = trustsLoopback && local.includes(peer);
    Caller caller = access.identify(keysByDefault && !here, address, shown, certificate);
    if (caller.role() == null) {
      local.checkKeyless(from);
    }
    if (trustsLoopback && !here && caller.role() == null) {
      throw new AccessException(
          Reason.NO_KEY,
          "other machines need an API key here, although policy is open; send one, or change this node's bind address from auto to 0.0.0.0");
    }
    // A paired computer sees what programs on the node's machine see without a key.
    if (permission == Permission.OBSERVE
        && (trustsLoopback || !keysByDefault)
        && !caller.pairedKey().isEmpty()
        && access.isOpenOnLoopback()) {
      return caller;
    }
    caller.require(permission);
    if (permission == Permission.INFER) {
      access.requireInference();
    }
    return caller;
  }
}
