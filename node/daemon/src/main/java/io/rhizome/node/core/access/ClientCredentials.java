// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.access;

import io.rhizome.gossip.Bytes;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * The proof of identity that a client presented at a port. A call keeps it, so that each of its
 * requests is checked against the current policy.
 *
 * @param from the client's address
 * @param key the API key; see {@link KeyText#fromHeaders}
 * @param certificate SHA-256 of the client certificate's public key, if any
 */
public record ClientCredentials(
    PortAuthenticator port,
    @Nullable SocketAddress from,
    @Nullable String key,
    @Nullable Bytes certificate) {
  /** Identifies the caller and checks a permission. */
  public Caller require(Permission permission) throws AccessException {
    return port.require(permission, from, key, certificate);
  }

  /** Omits the key, which is a secret. */
  @Override
  public String toString() {
    return "credentials from " + from;
  }
}
