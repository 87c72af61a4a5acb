// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.linecorp.armeria.common.util.InetAddressPredicates;
import io.netty.util.NetUtil;
import io.rhizome.node.base.outbound.OutboundException.Reason;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URLDecoder;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the proxy for an address from the environment. As with curl and Python's clients, a
 * variable in lower case wins, and loopback is exempt only if {@code NO_PROXY} says so. Java's
 * properties, such as {@code https.proxyHost}, apply if no variable names a proxy.
 */
final class Proxies {
  private static final int DEFAULT_PORT = 80;

  /** Unlike {@link URI}, accepts an unescaped password and a host name with an underscore. */
  private static final Pattern PROXY =
      Pattern.compile(
          "(?i)(?:http://|(?![a-z0-9]+://))(?:(?<login>.*)@)?"
              + "(?<host>[\\w.-]+|\\[[0-9a-f:.]+])(?::(?<port>\\d{1,5}))?/?");

  private final Map<String, String> environment;

  Proxies(Map<String, String> environment) {
    this.environment = environment;
  }

  /** Returns the proxy for an address; null if the connection is direct. */
  @Nullable HttpProxy proxyFor(ServerAddress address) throws OutboundException {
    if (Arrays.stream(variable("no_proxy").toLowerCase(Locale.ROOT).split("[,\\s]+"))
        .anyMatch(entry -> covers(entry, address))) {
      return null;
    }
    String own = address.scheme() + "_proxy";
    String name = variable(own).isEmpty() ? "all_proxy" : own;
    return variable(name).isEmpty()
        ? fromProperties(address)
        : parse(environment.containsKey(name) ? name : name.toUpperCase(Locale.ROOT));
  }

  /** Whether a variable names a proxy for a scheme. */
  boolean hasVariableFor(String scheme) {
    return !variable(scheme + "_proxy").isEmpty() || !variable("all_proxy").isEmpty();
  }

  private HttpProxy parse(String name) throws OutboundException {
    Matcher proxy = PROXY.matcher(variable(name));
    if (proxy.matches()) {
      int port = proxy.group("port") == null ? DEFAULT_PORT : Integer.parseInt(proxy.group("port"));
      if (port > 0 && port <= 0xffff) {
        return new HttpProxy(name, proxy.group("host"), port, login(proxy.group("login")));
      }
    }
    // The message omits the value, which may hold a password.
    throw new OutboundException(
        Reason.MISCONFIGURED,
        name
            + " must be http://[USER:PASSWORD@]HOST:PORT; correct it, or add the server to NO_PROXY");
  }

  /** Decodes escapes such as {@code %40}. A plus and any other percent sign stay as they are. */
  private static String login(@Nullable String text) {
    if (text == null) {
      return "";
    }
    String escaped = text.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2B");
    return URLDecoder.decode(text.contains(":") ? escaped : escaped + ":", UTF_8);
  }

  private static @Nullable HttpProxy fromProperties(ServerAddress address) {
    Proxy proxy =
        ProxySelector.getDefault()
            .select(URI.create(address.scheme() + "://" + address.authority()))
            .get(0);
    return proxy.type() == Proxy.Type.HTTP && proxy.address() instanceof InetSocketAddress server
        ? new HttpProxy(
            address.scheme() + ".proxyHost", server.getHostString(), server.getPort(), "")
        : null;
  }

  /** An entry is a star, a network, or a host or domain with an optional scheme and port. */
  private static boolean covers(String entry, ServerAddress address) {
    String domain =
        entry.replaceFirst("^" + address.scheme() + "://", "").replaceFirst("^\\*?\\.", "");
    String host = address.host();
    return entry.equals("*")
        || host.equals("[" + domain + "]")
        || ("." + host + ":" + address.port()).endsWith("." + domain)
        || (!domain.isEmpty() && ("." + host).endsWith("." + domain))
        || (domain.contains("/") && isInNetwork(host, domain));
  }

  /** Tests a literal address against a network such as {@code 10.0.0.0/8}. Resolves no name. */
  private static boolean isInNetwork(String host, String network) {
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(host);
    try {
      return literal != null
          && NetUtil.createByteArrayFromIpAddressString(network.replaceFirst("/.*", "")) != null
          && InetAddressPredicates.ofCidr(network).test(literal);
    } catch (IllegalArgumentException noNetwork) {
      return false;
    }
  }

  private String variable(String name) {
    String upper = environment.getOrDefault(name.toUpperCase(Locale.ROOT), "");
    return environment.getOrDefault(name, upper).strip();
  }
}
