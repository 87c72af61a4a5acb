// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.access;

import io.rhizome.gossip.Bytes;
import io.rhizome.node.core.access.AccessException.Reason;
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
 */
public record PortAuthenticator(Access access, boolean keysByDefault) {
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
    if (!(from instanceof InetSocketAddress socket) || socket.getAddress() == null) {
      throw new AccessException(Reason.NOT_ALLOWED, "this port accepts only calls over TCP");
    }
    InetAddress address = socket.getAddress();
    Caller caller = access.identify(keysByDefault, address, shown, certificate);
    caller.require(permission);
    if (permission == Permission.INFER) {
      access.requireInference();
    }
    return caller;
  }
}
