// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.hub;

import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Sends GET requests, following redirects, with a 30 s read timeout. Sends the token only to the
 * hub, never to other servers or redirect targets.
 */
final class WebClient {
  private static final int CONNECT_TIMEOUT_MILLIS = 20_000;
  private static final int READ_TIMEOUT_MILLIS = 30_000;
  private static final int MAX_REDIRECTS = 5;
  private static final int TEMPORARY_REDIRECT = 307;
  private static final int PERMANENT_REDIRECT = 308;

  private final URI hub;
  private final String token;

  /** The token is empty if there is none. */
  WebClient(URI hub, String token) {
    this.hub = hub;
    this.token = token;
  }

  /** Requests a resource from an offset. The caller checks the status and closes the stream. */
  HttpURLConnection get(URI address, long offset) throws IOException {
    URI next = address;
    for (int i = 0; i <= MAX_REDIRECTS; i++) {
      HttpURLConnection connection = open(next, offset);
      if (!token.isEmpty() && sameServer(hub, next)) {
        connection.setRequestProperty("Authorization", "Bearer " + token);
      }
      String location = redirect(connection);
      if (location == null) {
        return connection;
      }
      connection.disconnect();
      URI target = next.resolve(location);
      if ("https".equals(next.getScheme()) && !"https".equals(target.getScheme())) {
        throw new HubException(next + " redirects to " + target + ", which is not encrypted");
      }
      next = target;
    }
    throw new HubException(address + " redirects more than " + MAX_REDIRECTS + " times");
  }

  private static HttpURLConnection open(URI address, long offset) throws IOException {
    if (!"http".equals(address.getScheme()) && !"https".equals(address.getScheme())) {
      throw new HubException("'" + address + "' is not an http or https URL");
    }
    HttpURLConnection connection = (HttpURLConnection) address.toURL().openConnection();
    connection.setInstanceFollowRedirects(false);
    connection.setConnectTimeout(CONNECT_TIMEOUT_MILLIS);
    connection.setReadTimeout(READ_TIMEOUT_MILLIS);
    connection.setRequestProperty("User-Agent", "rhizome");
    if (offset > 0) {
      connection.setRequestProperty("Range", "bytes=" + offset + "-");
    }
    return connection;
  }

  private static boolean sameServer(URI a, URI b) {
    return Objects.equals(a.getScheme(), b.getScheme())
        && Objects.equals(a.getRawAuthority(), b.getRawAuthority());
  }

  private static @Nullable String redirect(HttpURLConnection connection) throws IOException {
    return switch (connection.getResponseCode()) {
      case HttpURLConnection.HTTP_MOVED_PERM,
          HttpURLConnection.HTTP_MOVED_TEMP,
          HttpURLConnection.HTTP_SEE_OTHER,
          TEMPORARY_REDIRECT,
          PERMANENT_REDIRECT ->
          connection.getHeaderField("Location");
      default -> null;
    };
  }
}
