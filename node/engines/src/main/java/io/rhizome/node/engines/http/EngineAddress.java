// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import io.rhizome.text.Excerpt;
import io.rhizome.text.Urls;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The normalized base URL of an engine.
 *
 * @param secure whether the engine uses TLS
 * @param host a name or an address, in lower case; IPv6 without brackets
 * @param path the prefix of the API's paths; empty, or starting with a slash
 */
public record EngineAddress(boolean secure, String host, int port, String path) {
  private static final int HTTP_PORT = 80;
  private static final int HTTPS_PORT = 443;

  /** Hosts that mean another machine on each machine: loopback, and the host of a container. */
  private static final Pattern THIS_MACHINE =
      Pattern.compile(
          "localhost|127(\\.\\d+){3}|0\\.0\\.0\\.0|::1?|host\\.(docker|containers)\\.internal");

  /**
   * Reads a URL such as {@code http://127.0.0.1:11434}. A {@code /v1} at its end, as clients of
   * OpenAI write it, is left out, and so are a user and a password.
   *
   * @throws IllegalArgumentException if it is no such URL; its message says what is wrong
   */
  public static EngineAddress parse(String url) {
    URI uri;
    try {
      uri = new URI(url.strip());
    } catch (URISyntaxException e) {
      throw invalid(url);
    }
    String scheme = uri.getScheme() == null ? "" : uri.getScheme().toLowerCase(Locale.ROOT);
    boolean secure = scheme.equals("https");
    if (!secure && !scheme.equals("http")) {
      throw invalid(url);
    }
    Urls.Authority server = Urls.authority(uri).orElseThrow(() -> invalid(url));
    if (uri.getRawQuery() != null || uri.getRawFragment() != null) {
      throw invalid(url);
    }
    String host = server.host().toLowerCase(Locale.ROOT);
    int port = server.port() == -1 ? (secure ? HTTPS_PORT : HTTP_PORT) : server.port();
    String path = uri.getRawPath().replaceFirst("/+$", "").replaceFirst("/v1$", "");
    return new EngineAddress(secure, host, port, path);
  }

  /** Returns {@code USER:PASSWORD} of a URL that {@link #parse} accepts; empty if it has none. */
  public static String loginIn(String url) {
    String login = Urls.authority(URI.create(url.strip())).orElseThrow().login();
    return login.isEmpty() || login.contains(":") ? login : login + ":";
  }

  private static IllegalArgumentException invalid(String url) {
    return new IllegalArgumentException(
        url.contains("@")
            ? "the URL of the engine is not of the form http://USER:PASSWORD@HOST:PORT; percent-encode special characters in the password"
            : Excerpt.of(url) + " is not the URL of an engine, such as http://127.0.0.1:11434");
  }

  /**
   * Returns the URL that identifies the engine across nodes: {@code machine} replaces a host that
   * stands for this machine.
   */
  String seenFrom(String machine) {
    return new EngineAddress(secure, isOfThisMachine() ? machine : host, port, path).toString();
  }

  public boolean isOfThisMachine() {
    return host.equals("127.0.0.1") || THIS_MACHINE.matcher(host).matches();
  }

  /** The value of the header {@code Host}. */
  String authority() {
    return port == (secure ? HTTPS_PORT : HTTP_PORT) ? hostInUrl() : hostInUrl() + ":" + port;
  }

  private String hostInUrl() {
    return host.contains(":") ? "[" + host + "]" : host;
  }

  /** The normalized URL. */
  @Override
  public String toString() {
    return (secure ? "https://" : "http://") + hostInUrl() + ":" + port + path;
  }
}
