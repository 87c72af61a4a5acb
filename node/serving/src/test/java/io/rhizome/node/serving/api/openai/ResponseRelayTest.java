// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ResponseRelayTest {
  private static final Map<String, String> STREAM = Map.of("content-type", "text/event-stream");
  private static final Map<String, String> JSON = Map.of("content-type", "application/json");
  private static final ServingError LOST =
      new ServingError(ErrorCode.MAY_HAVE_RUN, "lost node-2", 0);
  private static final String LOST_EVENT =
      "data: {\"error\":{\"message\":\"lost node-2\",\"type\":\"api_error\","
          + "\"code\":\"may_have_run\",\"param\":null}}\n\n";

  /** The answer as the client sees it. */
  private static final class Recorder implements ResponseRelay.Client {
    final StringBuilder answer = new StringBuilder();

    @Override
    public void begin(int status, Map<String, String> headers) {
      answer.append(status).append(' ').append(headers.get("content-type")).append('|');
    }

    @Override
    public void send(byte[] bytes) {
      answer.append(new String(bytes, StandardCharsets.UTF_8));
    }

    @Override
    public void end(Map<String, String> trailers) {
      answer.append("|end");
    }

    @Override
    public void reset() {
      answer.append("|reset");
    }
  }

  private final Recorder client = new Recorder();

  private ResponseRelay relay(String path) {
    return new ResponseRelay(ApiRoute.of(path), false, client);
  }

  private static void add(ResponseRelay relay, String text) {
    relay.onChunk(text.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void passesAStreamAsItIs() {
    ResponseRelay relay = relay("/v1/chat/completions");
    relay.onHead(200, STREAM);
    relay.keepAlive();
    add(relay, "data: {\"a\":1}\n\n");
    add(relay, "data: [DONE]\n");
    relay.onCompleted();
    relay.onFailed(LOST);
    assertThat(client.answer)
        .hasToString("200 text/event-stream|data: {\"a\":1}\n\ndata: [DONE]\n|end");
  }

  @Test
  void sendsAnErrorEventIfTheEngineDiesMidEvent() {
    ResponseRelay relay = relay("/v1/chat/completions");
    relay.onHead(200, STREAM);
    add(relay, "data: {\"a\":1}\n\n");
    add(relay, "data: {\"b");
    relay.onFailed(LOST);
    assertThat(client.answer)
        .hasToString("200 text/event-stream|data: {\"a\":1}\n\n" + LOST_EVENT + "|end");
  }

  @Test
  void sendsAnErrorEventIfTheStreamEndsEarly() {
    for (String path : new String[] {"/v1/chat/completions", "/v1/messages", "/api/chat"}) {
      ResponseRelay relay = relay(path);
      relay.onHead(200, Map.of("content-type", ApiRoute.of(path).style().streamType()));
      add(relay, "data: {}\n\n");
      relay.onCompleted();
      assertThat(client.answer.toString()).contains("ended its answer too early").endsWith("|end");
      client.answer.setLength(0);
    }
  }

  @Test
  void leavesAnEnginesOwnErrorAsTheLastEvent() {
    ResponseRelay relay = relay("/api/chat");
    relay.onHead(200, Map.of("content-type", "application/x-ndjson"));
    add(relay, "{\"error\":\"out of memory\"}\n");
    relay.onCompleted();
    assertThat(client.answer)
        .hasToString("200 application/x-ndjson|{\"error\":\"out of memory\"}\n|end");
  }

  @Test
  void usesAnHttpErrorStatusIfNoHeadersWereSent() {
    relay("/v1/completions").onFailed(new ServingError(ErrorCode.UNKNOWN_MODEL, "no model 'm'"));
    assertThat(client.answer)
        .hasToString(
            "404 application/json|{\"error\":{\"message\":\"no model 'm'\","
                + "\"type\":\"invalid_request_error\",\"code\":\"model_not_found\","
                + "\"param\":\"model\"}}|end");
  }

  @Test
  void sendsKeepAlivesAndThenReportsErrorsAsEvents() {
    ResponseRelay relay = relay("/v1/chat/completions");
    relay.keepAlive();
    relay.keepAlive();
    relay.onFailed(LOST);
    relay.keepAlive();
    assertThat(client.answer)
        .hasToString("200 text/event-stream|: waiting\n\n: waiting\n\n" + LOST_EVENT + "|end");
  }

  @Test
  void turnsAnEngineRejectionIntoAnEventAfterAKeepAlive() {
    ResponseRelay relay = relay("/v1/messages");
    relay.keepAlive();
    relay.onHead(400, JSON);
    add(relay, "{\"error\":{\"message\":\"too ");
    add(relay, "long\"}}");
    relay.onCompleted();
    assertThat(client.answer)
        .hasToString(
            "200 text/event-stream|: waiting\n\nevent: error\ndata: {\"type\":\"error\","
                + "\"error\":{\"type\":\"invalid_request_error\",\"message\":\"too long\"}}\n\n|end");
  }

  @Test
  void cutsOffABodyThatIsNotComplete() {
    ResponseRelay relay = relay("/v1/chat/completions");
    relay.onHead(200, JSON);
    add(relay, "{\"choices\":[");
    relay.onFailed(LOST);
    assertThat(client.answer).hasToString("200 application/json|{\"choices\":[|reset");
  }

  @Test
  void setsRetryAfterOnOverload() {
    ServingError full = new ServingError(ErrorCode.OVERLOADED, "full", 2_100_000_000L);
    assertThat(ApiStyle.OPENAI.errorHeaders(full)).containsEntry("retry-after", "3");
    assertThat(ApiStyle.OPENAI.errorHeaders(LOST)).doesNotContainKey("retry-after");
  }
}
