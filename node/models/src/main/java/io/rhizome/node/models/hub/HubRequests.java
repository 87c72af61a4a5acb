// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.hub;

import io.rhizome.client.calls.CallRetries;
import io.rhizome.gossip.Backoff;
import io.rhizome.node.base.outbound.HttpTarget;
import io.rhizome.node.base.outbound.IncomingResponse;
import io.rhizome.node.base.outbound.OutboundException;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.text.Urls;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The hub's rules for GET requests. Follows redirects, and repeats a request that fails for a
 * passing reason. Sends the token only to the hub, never to other servers or redirect targets.
 *
 * @param ca the PEM certificates that verify all servers; empty for this machine's
 * @param report is told of each wait
 */
record HubRequests(
    OutboundHttp http,
    URI hub,
    String ca,
    HubToken token,
    CallRetries.Pause pause,
    Consumer<String> report) {
  static final Duration SILENCE_LIMIT = Duration.ofSeconds(30);
  static final int TOO_MANY_REQUESTS = 429;

  private static final int MAX_REDIRECTS = 5;
  private static final Set<Integer> REDIRECTS = Set.of(301, 302, 303, 307, 308);

  // The retries of huggingface_hub 2.8.
  private static final Set<Integer> RETRIED = Set.of(408, TOO_MANY_REQUESTS, 500, 502, 503, 504);
  private static final int MAX_RETRIES = 5;
  private static final Backoff PAUSE_SECONDS = new Backoff(1, 8);

  /** The hub counts requests in windows of five minutes. A longer wait is left to the user. */
  private static final long MAX_WAIT_SECONDS = 600;

  private static final Pattern LIMIT_RESET = Pattern.compile("r *= *0 *; *t *= *(\\d{1,9})");

  /** Requests a resource from an offset. The caller checks the status and closes the response. */
  IncomingResponse get(URI address, long offset) throws IOException {
    try {
      return retry(address, offset);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted while waiting for the hub");
    }
  }

  private IncomingResponse retry(URI address, long offset)
      throws IOException, InterruptedException {
    for (int retries = 0; ; retries++) {
      long seconds = PAUSE_SECONDS.after(retries);
      String failure;
      try {
        IncomingResponse response = follow(address, offset);
        int status = response.status();
        seconds = Math.max(seconds, askedSeconds(response));
        if (!RETRIED.contains(status) || retries == MAX_RETRIES || seconds > MAX_WAIT_SECONDS) {
          return response;
        }
        response.close();
        failure = "answered with HTTP status " + status;
      } catch (OutboundException e) {
        if (e.reason() != OutboundException.Reason.UNREACHABLE || retries == MAX_RETRIES) {
          throw HubErrors.of(address, e);
        }
        failure = "cannot be reached (" + e.getMessage() + ")";
      }
      report.accept(
          "%s %s; trying again in %d s"
              .formatted(
                  Urls.authority(address).map(Urls.Authority::host).orElse("the server"),
                  failure,
                  seconds));
      pause.millis(Duration.ofSeconds(seconds).toMillis());
    }
  }

  /** Returns the wait that a server asks for, rounded up. */
  private long askedSeconds(IncomingResponse response) {
    Matcher reset = LIMIT_RESET.matcher(response.header("RateLimit"));
    return 1
        + (reset.find() ? Long.parseLong(reset.group(1)) : http.retryAfter(response).toSeconds());
  }

  private IncomingResponse follow(URI address, long offset)
      throws IOException, InterruptedException {
    URI next = address;
    for (int i = 0; i <= MAX_REDIRECTS; i++) {
      IncomingResponse response = http.get(target(next, offset), SILENCE_LIMIT);
      String location = response.header("Location");
      if (!REDIRECTS.contains(response.status()) || location.isEmpty()) {
        return response;
      }
      response.close();
      URI target = next.resolve(location);
      if ("https".equals(next.getScheme()) && !"https".equals(target.getScheme())) {
        throw new HubException(next + " redirects to " + target + ", which is not encrypted");
      }
      next = target;
    }
    throw new HubException(address + " redirects more than " + MAX_REDIRECTS + " times");
  }

  private HttpTarget target(URI address, long offset) throws HubException, InterruptedException {
    if (!"http".equals(address.getScheme()) && !"https".equals(address.getScheme())) {
      throw new HubException("'" + address + "' is not an http or https URL");
    }
    Map<String, String> headers = new HashMap<>(Map.of("Accept", "*/*"));
    if (offset > 0) {
      headers.put("Range", "bytes=" + offset + "-");
    }
    if (sameServer(hub, address) && !token.get().isEmpty()) {
      headers.put("Authorization", "Bearer " + token.get());
    }
    return new HttpTarget(address, ca, headers);
  }

  private static boolean sameServer(URI a, URI b) {
    return Objects.equals(a.getScheme(), b.getScheme())
        && Objects.equals(a.getRawAuthority(), b.getRawAuthority());
  }
}
