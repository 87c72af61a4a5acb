// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import io.netty.util.NetUtil;
import io.rhizome.text.Urls;
import java.net.InetAddress;
import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says which web pages may call a port that needs no key, at a node or at {@code rhizome connect}.
 * A page of another origin is known by the headers that browsers add. A page whose own name was
 * rebound to this machine is known by that name. Immutable.
 *
 * @param origins the origins that the owner has named; {@code *} stands for all
 * @param hosts accepts the further names of the port, in lower case
 * @param localApps whether all may call that Ollama allows by default: pages of this machine, and
 *     desktop apps
 * @param gateway true for {@code connect}. It answers at each of its addresses, and refuses also
 *     the images and scripts of other sites, because it would add its key to them.
 */
public record PageRules(
    List<String> origins, Predicate<String> hosts, boolean localApps, boolean gateway) {
  /** The schemes of Electron, Tauri and VS Code, as in Ollama 0.24. No web page can have one. */
  private static final Pattern APP =
      Pattern.compile("(app|file|tauri|vscode-webview|vscode-file)://.*", Pattern.CASE_INSENSITIVE);

  /** The names that nobody can register: single labels, and the domains of private networks. */
  private static final Pattern PRIVATE_NAME =
      Pattern.compile("[^.]+|.*\\.(local|internal|home\\.arpa|lan|svc)\\.?");

  /**
   * Returns the rules of a node with these {@code http.corsOrigins}.
   *
   * @param loopback true if only this machine's programs need no key. Otherwise the network's
   *     clients call the port by its addresses, by {@code ownNames} or by private names.
   */
  static PageRules ofNode(List<String> origins, boolean loopback, Predicate<String> ownNames) {
    Predicate<String> named =
        origins.stream().flatMap(origin -> Stream.ofNullable(host(origin))).toList()::contains;
    return new PageRules(
        List.copyOf(origins),
        loopback ? named : named.or(PRIVATE_NAME.asMatchPredicate()).or(ownNames),
        loopback,
        false);
  }

  /** Returns the rules of {@code connect}. The names of hosts may have a port. */
  public static PageRules ofGateway(List<String> origins, List<String> hosts, boolean localApps) {
    return new PageRules(
        List.copyOf(origins),
        hosts.stream().map(PageRules::withoutPort).toList()::contains,
        localApps,
        true);
  }

  /**
   * Returns whether Ollama's defaults would admit a request with these headers, whatever origins
   * the node's owner has named.
   */
  static boolean isOfLocalApp(@Nullable String origin, @Nullable String authority) {
    return (origin == null || isLocal(origin))
        && (authority == null || isLoopback(withoutPort(authority)));
  }

  boolean isNamed(String origin) {
    return origins.contains("*") || origins.stream().anyMatch(origin::equalsIgnoreCase);
  }

  boolean allowsOrigin(String origin) {
    return isNamed(origin) || (localApps && isLocal(origin));
  }

  private static boolean isLocal(String origin) {
    String host = host(origin);
    return APP.matcher(origin).matches()
        || "0.0.0.0".equals(host)
        || (host != null && isLoopback(host));
  }

  /** Returns whether the port may be called by the name in a {@code Host} header. */
  boolean allowsAuthority(String authority) {
    String host = withoutPort(authority);
    return origins.contains("*")
        || isLoopback(host)
        || hosts.test(host)
        || ((gateway || !localApps) && NetUtil.createInetAddressFromIpAddressString(host) != null);
  }

  /**
   * Returns whether a container calls its host so: by a reserved name, or from a bridge by an
   * address. No page can rebind either.
   */
  boolean namesHostOfContainer(String authority, boolean fromBridge) {
    String host = withoutPort(authority);
    return !gateway
        && (host.equals("host.docker.internal")
            || host.equals("host.containers.internal")
            || (fromBridge && NetUtil.createInetAddressFromIpAddressString(host) != null));
  }

  private static boolean isLoopback(String host) {
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
    return address != null
        ? address.isLoopbackAddress()
        : host.equals("localhost") || host.endsWith(".localhost");
  }

  private static String withoutPort(String authority) {
    return authority.toLowerCase(Locale.ROOT).replaceFirst(":\\d*$", "");
  }

  /** Returns a URL's host in lower case, or null. */
  private static @Nullable String host(String url) {
    try {
      return Urls.authority(URI.create(url))
          .map(server -> withoutPort(server.toString()))
          .orElse(null);
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
