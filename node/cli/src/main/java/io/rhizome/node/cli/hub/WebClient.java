// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.hub;

import io.rhizome.client.calls.BackOff;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.HttpURLConnection;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Sends GET requests, following redirects, with a 30 s read timeout. Repeats a request that fails
 * for a passing reason. Sends the token only to the hub, never to other servers or redirect
 * targets.
 */
final class WebClient {
  private static final int CONNECT_TIMEOUT_MILLIS = 20_000;
  private static final int READ_TIMEOUT_MILLIS = 30_000;
  private static final int MAX_REDIRECTS = 5;
  private static final int TEMPORARY_REDIRECT = 307;
  private static final int PERMANENT_REDIRECT = 308;

  static final int TOO_MANY_REQUESTS = 429;

  // The retries of huggingface_hub 2.8.
  private static final Set<Integer> RETRIED = Set.of(408, TOO_MANY_REQUESTS, 500, 502, 503, 504);
  private static final int MAX_RETRIES = 5;
  private static final long MAX_BACK_OFF_SECONDS = 8;

  /** The hub counts requests in windows of five minutes. A longer wait is left to the user. */
  private static final long MAX_WAIT_SECONDS = 600;

  private static final Pattern LIMIT_RESET = Pattern.compile("r *= *0 *; *t *= *(\\d{1,9})");

  private final URI hub;
  private final String token;
  private final Proxies proxies;
  private final BackOff.Pause pause;
  private final Consumer<String> report;

  /** The token is empty if there is none. {@code report} is told of each wait. */
  WebClient(URI hub, String token, Proxies proxies, BackOff.Pause pause, Consumer<String> report) {
    this.hub = hub;
    this.token = token;
    this.proxies = proxies;
    this.pause = pause;
    this.report = report;
  }

  /** Requests a resource from an offset. The caller checks the status and closes the stream. */
  HttpURLConnection get(URI address, long offset) throws IOException {
    for (int retries = 0; ; retries++) {
      long seconds = Math.min(1L << retries, MAX_BACK_OFF_SECONDS);
      String failure;
      try {
        HttpURLConnection connection = follow(address, offset);
        int status = connection.getResponseCode();
        seconds = Math.max(seconds, askedSeconds(connection));
        if (!RETRIED.contains(status) || retries == MAX_RETRIES || seconds > MAX_WAIT_SECONDS) {
          return connection;
        }
        connection.disconnect();
        failure = "answered with HTTP status " + status;
      } catch (SocketException | SocketTimeoutException | UnknownHostException e) {
        failure = "cannot be reached (" + e + ")";
        if (retries == MAX_RETRIES) {
          throw new HubException(
              "%s %s; check the network and HTTPS_PROXY, and run the command again"
                  .formatted(address, failure));
        }
      }
      report.accept("%s %s; trying again in %d s".formatted(address.getHost(), failure, seconds));
      await(seconds);
    }
  }

  /** Returns the wait that a server asks for, rounded up; 0 if it names none. */
  private static long askedSeconds(HttpURLConnection connection) {
    Matcher reset =
        LIMIT_RESET.matcher(Objects.toString(connection.getHeaderField("RateLimit"), ""));
    return 1
        + (reset.find()
            ? Long.parseLong(reset.group(1))
            : connection.getHeaderFieldInt("Retry-After", -1));
  }

  private void await(long seconds) throws InterruptedIOException {
    try {
      pause.millis(Duration.ofSeconds(seconds).toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the hub");
    }
  }

  private HttpURLConnection follow(URI address, long offset) throws IOException {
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

  private HttpURLConnection open(URI address, long offset) throws IOException {
    if (!"http".equals(address.getScheme()) && !"https".equals(address.getScheme())) {
      throw new HubException("'" + address + "' is not an http or https URL");
    }
    HttpURLConnection connection = proxies.open(address);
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
