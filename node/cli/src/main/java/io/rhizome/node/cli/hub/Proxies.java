// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.hub;

import java.io.IOException;
import java.net.Authenticator;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.PasswordAuthentication;
import java.net.Proxy;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URL;
import java.util.Arrays;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Opens connections through the proxy that the environment names, as Python's clients do. */
final class Proxies {
  private static final int DEFAULT_PORT = 80;

  /** By default, Java sends no password to the proxy of an https connection. */
  private static final String DISABLED_SCHEMES = "jdk.http.auth.tunneling.disabledSchemes";

  private final Map<String, String> environment;

  Proxies(Map<String, String> environment) {
    this.environment = environment;
    if (System.getProperty(DISABLED_SCHEMES) == null) {
      System.setProperty(DISABLED_SCHEMES, "");
    }
  }

  HttpURLConnection open(URI address) throws IOException {
    URL url = address.toURL();
    URI proxy = proxyFor(address);
    if (proxy == null) {
      return (HttpURLConnection) url.openConnection();
    }
    int port = proxy.getPort() < 0 ? DEFAULT_PORT : proxy.getPort();
    InetSocketAddress server = InetSocketAddress.createUnresolved(proxy.getHost(), port);
    HttpURLConnection connection =
        (HttpURLConnection) url.openConnection(new Proxy(Proxy.Type.HTTP, server));
    if (proxy.getUserInfo() != null) {
      connection.setAuthenticator(new ProxyLogin(proxy.getUserInfo()));
    }
    return connection;
  }

  /** Returns the proxy for an address; null if the connection is direct. */
  @Nullable URI proxyFor(URI address) throws HubException {
    String own = address.getScheme() + "_proxy";
    String name = variable(own).isEmpty() ? "all_proxy" : own;
    String value = variable(name);
    if (value.isEmpty()
        || Arrays.stream(variable("no_proxy").toLowerCase(Locale.ROOT).split("[,\\s]+"))
            .anyMatch(entry -> covers(entry, address))) {
      return null;
    }
    // The message omits the value, which may hold a password.
    HubException malformed =
        new HubException(
            name.toUpperCase(Locale.ROOT) + " must be http://[USER:PASSWORD@]HOST:PORT");
    try {
      URI proxy = new URI(value.contains("://") ? value : "http://" + value);
      if (proxy.getHost() == null || !"http".equalsIgnoreCase(proxy.getScheme())) {
        throw malformed;
      }
      return proxy;
    } catch (URISyntaxException e) {
      throw malformed;
    }
  }

  /** An entry is a star, or a host or domain with an optional scheme and port. */
  private static boolean covers(String entry, URI address) {
    String domain =
        entry.replaceFirst("^" + address.getScheme() + "://", "").replaceFirst("^\\*?\\.", "");
    String host = String.valueOf(address.getHost()).toLowerCase(Locale.ROOT);
    int usualPort = "https".equals(address.getScheme()) ? 443 : DEFAULT_PORT;
    int port = address.getPort() < 0 ? usualPort : address.getPort();
    return entry.equals("*")
        || host.equals("[" + domain + "]")
        || ("." + host + ":" + port).endsWith("." + domain)
        || (!domain.isEmpty() && ("." + host).endsWith("." + domain));
  }

  private String variable(String lowerCase) {
    String upper = environment.getOrDefault(lowerCase.toUpperCase(Locale.ROOT), "");
    return environment.getOrDefault(lowerCase, upper).strip();
  }

  /** Gives the proxy's password to the proxy, and to no server behind it. */
  private static final class ProxyLogin extends Authenticator {
    private final String[] userAndPassword;

    ProxyLogin(String userInfo) {
      this.userAndPassword = (userInfo.contains(":") ? userInfo : userInfo + ":").split(":", 2);
    }

    @Override
    protected @Nullable PasswordAuthentication getPasswordAuthentication() {
      return getRequestorType() == RequestorType.PROXY
          ? new PasswordAuthentication(userAndPassword[0], userAndPassword[1].toCharArray())
          : null;
    }
  }
}
