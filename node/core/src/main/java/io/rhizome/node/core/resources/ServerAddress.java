// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.resources;

import java.net.URI;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The host and port of a camera or a broker. Unlike {@link URI#getHost}, it allows underscores,
 * which the names of containers often have.
 *
 * @param host an IPv6 address has no brackets
 */
public record ServerAddress(String host, int port) {
  private static final int MAX_PORT = 65_535;
  private static final Pattern WITH_UNDERSCORE =
      Pattern.compile("([\\w.-]*_[\\w.-]*)(?::(\\d{1,5}))?");

  /** Reads an address. Returns empty if it has no valid host and port. */
  public static Optional<ServerAddress> of(URI url, int usualPort) {
    String host = url.getHost();
    int port = url.getPort();
    if (host == null) {
      Matcher authority =
          WITH_UNDERSCORE.matcher(Objects.requireNonNullElse(url.getRawAuthority(), ""));
      if (!authority.matches()) {
        return Optional.empty();
      }
      host = authority.group(1);
      port = authority.group(2) == null ? -1 : Integer.parseInt(authority.group(2));
    }
    return port == 0 || port > MAX_PORT
        ? Optional.empty()
        : Optional.of(
            new ServerAddress(host.replaceAll("^\\[|]$", ""), port < 0 ? usualPort : port));
  }
}
