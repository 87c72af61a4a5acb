// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.edges;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.Server;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A server that takes posts of JSON.
 *
 * @param receiver gets each message when it arrives, so also one whose answer is lost
 * @param delay gives the time until the answer
 */
public record Webhook(Consumer<JsonNode> receiver, Supplier<Duration> delay) {
  public static final int PORT = 9000;
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Opens the port in the calling process. */
  public void listen() {
    Server.builder()
        .http(PORT)
        .service(
            "/", (context, request) -> HttpResponse.of(request.aggregate().thenApply(this::take)))
        .build()
        .start()
        .join();
  }

  private HttpResponse take(AggregatedHttpRequest request) {
    try {
      receiver.accept(JSON.readTree(request.contentUtf8()));
      return HttpResponse.delayed(HttpResponse.of(HttpStatus.OK), delay.get());
    } catch (IOException e) {
      return HttpResponse.of(HttpStatus.BAD_REQUEST);
    }
  }
}
