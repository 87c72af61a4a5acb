// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import io.rhizome.node.keys.HostNames;
import java.security.KeyStore.PrivateKeyEntry;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The certificate chains of a public port, among which the server name of a client's handshake
 * chooses. Immutable.
 *
 * @param usual for a client that names no server, as those do that connect to an address
 * @param forNames for a client that names one
 * @param forExactName the exceptions from that, by names in lower case
 */
public record ShownCertificates(
    PrivateKeyEntry usual, PrivateKeyEntry forNames, Map<String, PrivateKeyEntry> forExactName) {
  /** Shows one chain to all clients. */
  static ShownCertificates of(PrivateKeyEntry only) {
    return new ShownCertificates(only, only, Map.of());
  }

  /** Returns the chain for a server name. Null and {@code *} stand for none. */
  public PrivateKeyEntry forName(@Nullable String name) {
    return name == null || name.isEmpty() || name.equals("*") || HostNames.isAddress(name)
        ? usual
        : forExactName.getOrDefault(name.toLowerCase(Locale.ROOT), forNames);
  }
}
