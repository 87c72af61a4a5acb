// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.connect;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.RequestHeaders;
import io.netty.util.NetUtil;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Excerpt;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Keeps web pages from using the endpoint's key. A page of another origin is known by the headers
 * that browsers add. A page whose own name was rebound to this machine is known by that name.
 */
final class PageGuard {
  private final List<String> origins;
  private final List<String> hosts;

  PageGuard(List<String> origins, List<String> hosts) {
    for (String origin : origins) {
      if (!origin.matches("[A-Za-z][A-Za-z0-9+.-]*://[^/*\\s]+")) {
        throw new ConfigException(
            "--allow-origin: '%s' is not an origin such as https://app.example".formatted(origin));
      }
    }
    this.origins = origins.stream().map(PageGuard::lower).toList();
    this.hosts = hosts.stream().map(PageGuard::withoutPort).toList();
  }

  boolean allowsOrigin(String origin) {
    return origins.contains(lower(origin));
  }

  /** Returns the reason for refusing a request, if there is one. */
  Optional<String> objection(RequestHeaders headers) {
    String authority = headers.authority();
    if (authority != null && !isKnownHost(withoutPort(authority))) {
      return Optional.of(
          "this endpoint is not called %s; call it by its IP address or as localhost, or pass --allow-host"
              .formatted(Excerpt.of(authority)));
    }
    String origin = headers.get(HttpHeaderNames.ORIGIN);
    if (origin != null) {
      return allowsOrigin(origin)
          ? Optional.empty()
          : Optional.of(
              "pages of %s may not call this endpoint; pass --allow-origin to let them"
                  .formatted(Excerpt.of(origin)));
    }
    // Images, scripts and links are requested without an origin.
    return headers.get(HttpHeaderNames.SEC_FETCH_SITE, "none").endsWith("-site")
        ? Optional.of("pages of other sites may not call this endpoint")
        : Optional.empty();
  }

  private boolean isKnownHost(String host) {
    return host.equals("localhost")
        || NetUtil.isValidIpV4Address(host)
        || NetUtil.isValidIpV6Address(host)
        || hosts.contains(host);
  }

  private static String withoutPort(String authority) {
    return lower(authority).replaceFirst(":\\d+$", "");
  }

  private static String lower(String text) {
    return text.toLowerCase(Locale.ROOT);
  }
}
