// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.queue;

import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Posts queued records to a server outside the mesh. Follows no redirect, and keeps the URL and the
 * headers out of its errors, because both may be secret. Thread-safe.
 */
public final class HttpPoster {
  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(10);

  private final Duration limit;
  private @Nullable HttpClient client;

  /** Creates a poster whose calls take at most {@code limit}. The first call starts its threads. */
  public HttpPoster(Duration limit) {
    this.limit = limit;
  }

  /** Returns the status of the response. Blocks. */
  public int post(URI url, Map<String, String> headers, String contentType, byte[] body)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(url)
            .header("Content-Type", contentType)
            .POST(HttpRequest.BodyPublishers.ofByteArray(body));
    for (Map.Entry<String, String> header : headers.entrySet()) {
      try {
        request.setHeader(header.getKey(), header.getValue());
      } catch (IllegalArgumentException e) {
        // The cause would show the value.
        throw new IOException("the header " + header.getKey() + " is not valid");
      }
    }
    CompletableFuture<HttpResponse<Void>> response =
        client().sendAsync(request.build(), HttpResponse.BodyHandlers.discarding());
    try {
      return response.get(limit.toNanos(), TimeUnit.NANOSECONDS).statusCode();
    } catch (TimeoutException e) {
      throw new IOException("no answer within " + limit.toSeconds() + " s", e);
    } catch (ExecutionException e) {
      Throwable cause = e.getCause();
      throw new IOException(
          cause instanceof ConnectException ? "cannot connect" : String.valueOf(cause), e);
    } finally {
      response.cancel(true);
    }
  }

  /** Tests whether a status blames the body, so that sending the same body again is futile. */
  public static boolean refusesBody(int status) {
    return status == 400 || status == 413 || status == 422;
  }

  private synchronized HttpClient client() {
    HttpClient made = client;
    if (made == null) {
      made =
          HttpClient.newBuilder()
              .version(HttpClient.Version.HTTP_1_1)
              .connectTimeout(CONNECT_LIMIT)
              .build();
      client = made;
    }
    return made;
  }
}
