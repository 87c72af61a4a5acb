// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import io.rhizome.gossip.Bytes;
import io.rhizome.node.mesh.feature.Permission;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The proof of identity that a client presented at a port. A call keeps it, so that each of its
 * requests is checked against the current policy.
 *
 * @param from the client's address
 * @param key the API key; see {@link KeyText#fromHeaders}
 * @param certificate SHA-256 of the client certificate's public key, if any
 * @param operator true if the call had an operator's proof, which the port has verified
 */
public record ClientCredentials(
    PortAuthenticator port,
    @Nullable SocketAddress from,
    @Nullable String key,
    @Nullable Bytes certificate,
    boolean operator) {
  /** Creates the credentials of a client, unchecked. */
  public ClientCredentials(
      PortAuthenticator port,
      @Nullable SocketAddress from,
      @Nullable String key,
      @Nullable Bytes certificate) {
    this(port, from, key, certificate, false);
  }

  /** Creates the credentials of one call whose proof is verified. */
  public static ClientCredentials ofOperator(PortAuthenticator port, SocketAddress from) {
    return new ClientCredentials(port, from, null, null, true);
  }

  /** Identifies the caller and checks a permission. */
  public Caller require(Permission permission) throws AccessException {
    return operator
        ? port.access().identifyOperator(permission)
        : port.require(permission, from, key, certificate);
  }

  /** Omits the key, which is a secret. */
  @Override
  public String toString() {
    return "credentials from " + from;
  }
}
