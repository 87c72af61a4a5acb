// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Reads the URLs that users give. {@link URI} finds no host, port or user if the host's name has an
 * underscore, as the names of containers often have.
 */
public final class Urls {
  private static final int MAX_PORT = 65_535;
  private static final Pattern AUTHORITY =
      Pattern.compile("(?:(.*)@)?(\\w[\\w.-]*|\\[[^\\]]+])(?::(\\d{0,5}))?");

  /** A host that a query follows. An at sign in that query ends no login. */
  private static final String HOST_AND_QUERY = "[\\w.-]+(?::\\d+)?(?:/[^?@\\s]*)?\\?[^@\\s]*=";

  /** Reaches to the last other at sign, because a password may have any character unescaped. */
  private static final Pattern LOGIN =
      Pattern.compile("://(?!%s)(\\S*?(?=@%<s)|\\S*|[^/=]*)@".formatted(HOST_AND_QUERY));

  private Urls() {}

  /**
   * The part of a URL that names the server.
   *
   * @param login {@code USER:PASSWORD}, decoded; empty if there is none
   * @param host an IPv6 address has no brackets
   * @param port -1 if there is none
   */
  public record Authority(String login, String host, int port) {
    @Override
    public String toString() {
      return (host.contains(":") ? "[" + host + "]" : host) + (port < 0 ? "" : ":" + port);
    }
  }

  /** Returns a URL's authority, or nothing if its host or port is missing or impossible. */
  public static Optional<Authority> authority(URI url) {
    Matcher parts = AUTHORITY.matcher(Objects.requireNonNullElse(url.getRawAuthority(), ""));
    if (!parts.matches()
        || (url.getHost() == null && !parts.group(2).contains("_") && parts.group(1) == null)) {
      return Optional.empty();
    }
    String login = Objects.requireNonNullElse(parts.group(1), "").replace("+", "%2B");
    int port =
        parts.group(3) == null || parts.group(3).isEmpty() ? -1 : Integer.parseInt(parts.group(3));
    return port == 0 || port > MAX_PORT
        ? Optional.empty()
        : Optional.of(
            new Authority(
                URLDecoder.decode(login, StandardCharsets.UTF_8),
                parts.group(2).replaceAll("^\\[|]$", ""),
                port));
  }

  /** Hides the user and password of each URL in a text, even of a malformed one. */
  public static String withoutLogins(String text) {
    return Arrays.stream(text.split("(?=://)", -1))
        .map(part -> LOGIN.matcher(part).replaceFirst("://***@"))
        .collect(Collectors.joining());
  }
}
