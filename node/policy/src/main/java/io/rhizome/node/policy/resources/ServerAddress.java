// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import io.rhizome.text.Urls;
import java.net.URI;
import java.util.Optional;

/**
 * The host and port of a camera or a broker.
 *
 * @param host an IPv6 address has no brackets
 */
public record ServerAddress(String host, int port) {

  /** Reads an address. Returns empty if it has no valid host and port. */
  public static Optional<ServerAddress> of(URI url, int usualPort) {
    return Urls.authority(url)
        .map(server ->
            new ServerAddress(server.host(), server.port() < 0 ? usualPort : server.port()));
  }
}
