// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.policy.routing.RouteLimits;
import io.rhizome.node.serving.api.continuation.KeptResponse;
import io.rhizome.node.serving.engine.Continuation;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.ResponseListener;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

class StreamRecoveryTest {
  private static final Map<String, String> HEAD =
      Map.of("content-type", "text/event-stream", ResponseListener.WEIGHTS, "w");
  private static final String DONE = "data: [DONE]\n\n";

  private final ServingFixture mesh = new ServingFixture();
  private final StreamClient client;

  StreamRecoveryTest() {
    mesh.attaches(ServingFixture.A);
    mesh.attaches(ServingFixture.B);
    byte[] body = "{\"model\":\"digits\",\"messages\":[]}".getBytes(UTF_8);
    mesh.continuation =
        KeptResponse.of(
            new EngineRequest("POST", "/v1/chat/completions", Map.of(), body),
            mesh.serving.keptBytes());
    client = mesh.stream();
    client.call.request(100);
    mesh.passTime(Duration.ofMillis(20));
    answer("one");
  }

  private static String token(String text) {
    return "data: {\"choices\":[{\"delta\":{\"content\":\"" + text + "\"}}]}\n\n";
  }

  private ServingFixture.Streamed last() {
    return mesh.streamed.get(mesh.streamed.size() - 1);
  }

  private void answer(String text) {
    last().result.onHead(200, HEAD);
    last().result.onChunk(token(text).getBytes(UTF_8));
  }

  private void onFailed(ErrorCode code) {
    last().result.onFailure(new ServingError(code, "no"), null);
  }

  private long count(Continuation.Outcome outcome) {
    return mesh.serving.counters().brokenStreams(outcome);
  }

  @Test
  void continuesAtAnotherHolderAsOneRequest() {
    last().result.onChunk("data: {\"cho".getBytes(UTF_8));
    last().result.onBroken("connection reset", true);

    assertThat(last().to).isNotEqualTo(mesh.streamed.get(0).to);
    assertThat(last().request.continues()).isTrue();
    assertThat(last().hop.tenant()).isEqualTo("acme");
    assertThat(last().requested).isEqualTo(99);
    answer(" two");
    last().result.onChunk(DONE.getBytes(UTF_8));
    last().result.onCompleted(null);

    assertThat(client.told).containsExactly("200", token("one"), token(" two"), DONE, "completed");
    assertThat(count(Continuation.Outcome.CONTINUED)).isEqualTo(1);
    assertThat(mesh.serving.counters().failed()).isZero();
    assertThat(mesh.serving.keptBytes().held() + mesh.serving.inFlightBytes().held()).isZero();
  }

  @Test
  void asksTheFailedHolderLastAndThenGivesTheFirstError() {
    last().result.onCompleted(null);
    for (int i = 0; i < 3; i++) {
      onFailed(ErrorCode.UNSUITABLE);
    }

    assertThat(mesh.streamed.subList(2, 4))
        .extracting(sent -> sent.to)
        .contains(mesh.streamed.get(0).to);
    assertThat(client.error().code()).isEqualTo(ErrorCode.MAY_HAVE_RUN);
    assertThat(client.error().message()).contains("too early").endsWith("not continued: no");
    assertThat(count(Continuation.Outcome.NO_ENGINE)).isEqualTo(1);
  }

  @Test
  void givesUpOnARequestThatCrashesEveryEngine() {
    for (int i = 0; i < RouteLimits.MAX_CONTINUATIONS; i++) {
      onFailed(ErrorCode.MAY_HAVE_RUN);
      answer(" more");
    }
    onFailed(ErrorCode.MAY_HAVE_RUN);

    assertThat(client.error().message()).contains("too often");
  }

  @Test
  void cancelsTheContinuationOfAClientThatLeaves() {
    onFailed(ErrorCode.MAY_HAVE_RUN);
    client.call.cancel();

    assertThat(last().cancelled).isTrue();
    assertThat(mesh.serving.keptBytes().held()).isZero();
  }

  @Test
  void routesLimitTheContinuations() {
    assertThat(new RouteLimits(true, 1, 2, true, true, false).maxContinuations()).isEqualTo(1);
    assertThat(new RouteLimits(false, 1, 8, true, true, false).maxContinuations()).isZero();
    assertThat(
            RouteLimits.NONE
                .and(new RouteLimits(true, 1, 8, false, true, false))
                .maxContinuations())
        .isZero();
  }
}
