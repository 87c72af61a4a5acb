// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Residency;
import io.rhizome.node.Patience;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.policy.access.Role;
import io.rhizome.node.policy.routing.RouteLimits;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.EndedRequest;
import io.rhizome.v1.RequestAttempt;
import io.rhizome.v1.RequestRecord;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The name {@code assistant} stands for one engine's model, and falls back to {@code small}. */
class FallbackTest {
  private static final String LARGE = ScriptedEngines.MODEL;
  private static final String CHAT = "{\"model\":\"assistant\",\"messages\":[]}";
  private static final String STREAM = CHAT.replace("}", ",\"stream\":true}");
  private static final String TENSOR =
      "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"FP32\",\"shape\":[1],\"data\":[7]}]}";

  private final RestFixture node = new RestFixture();

  @BeforeEach
  void offerBothModels() {
    Residency large = ScriptedEngines.RESIDENCIES.get(0);
    node.engines.offered.add(new Residency("small", 1, large.manifest(), Residency.State.READY));
    fallBack(LARGE, "small", "1h");
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private void fallBack(String first, String second, String after) {
    node.policy.put(
        "Model",
        "assistant",
        "{\"fallback\":[\"%s\"],\"fallbackAfter\":\"%s\",\"model\":\"%s\"}"
            .formatted(second, after, first));
  }

  private CompletableFuture<HttpResponse<byte[]>> chat(String body) {
    return node.begin("/v1/chat/completions", body.getBytes(StandardCharsets.UTF_8));
  }

  private HttpResponse<byte[]> post(String path, String body) throws Exception {
    return node.post(path, body.getBytes(StandardCharsets.UTF_8));
  }

  private static void answer(ScriptedEngines.Call call) throws InterruptedException {
    call.begin(200, "application/json");
    call.send("{}");
    call.reply.onCompleted();
  }

  private void refuseNext(ErrorCode code) throws InterruptedException {
    node.engines.next().reply.onFailed(new ServingError(code, "as the test says"));
  }

  private static String modelOf(HttpResponse<?> answer) {
    return answer.headers().firstValue("rhizome-model").orElse("none: " + answer.statusCode());
  }

  private static String text(HttpResponse<byte[]> answer) {
    return new String(answer.body(), StandardCharsets.UTF_8);
  }

  @Test
  void fallsBackWhileTheFirstIsBusyAndReturnsByItself() throws Exception {
    var during = chat(CHAT);
    refuseNext(ErrorCode.OVERLOADED);
    ScriptedEngines.Call second = node.engines.next();
    answer(second);
    var after = chat(CHAT);
    ScriptedEngines.Call first = node.engines.next();
    answer(first);

    assertThat(second.body()).contains("\"model\":\"small\"");
    assertThat(first.request.maxWaitNanos()).isEqualTo(TimeUnit.HOURS.toNanos(1));
    assertThat(modelOf(during.get())).isEqualTo("small");
    assertThat(modelOf(after.get())).isEqualTo(LARGE);
    assertThat(node.failedRequests()).isZero();
    assertThat(node.counters().fallbacks())
        .containsOnlyKeys(new RequestCounters.Fallback("assistant", "small", true));
  }

  @Test
  void aRequestKeepsItsIdAndTheAttemptsAtAllItsModels() throws Exception {
    CompletableFuture<EndedRequest> ended = new CompletableFuture<>();
    node.counters().observeEnds(ended::complete);
    var during = chat(CHAT);
    refuseNext(ErrorCode.OVERLOADED);
    answer(node.engines.next());

    RequestRecord record = ended.get().toRecord(id -> "node").build();

    assertThat(during.get().headers().allValues("x-request-id")).containsExactly(record.getId());
    assertThat(record.getModel()).isEqualTo("small");
    assertThat(record.getFallbackFor()).isEqualTo(LARGE);
    assertThat(record.getAttemptsList())
        .map(RequestAttempt::getModel)
        .containsExactly(LARGE, "small");
  }

  @Test
  void aModelWithoutAHolderFallsBackForTensorsTooButNotForAVersion() throws Exception {
    fallBack("gone", "echo", "1h");

    HttpResponse<byte[]> answer = post("/v2/models/assistant/infer", TENSOR);

    assertThat(RestFixture.json(answer).path("model_name").asText()).isEqualTo("echo");
    assertThat(post("/v2/models/assistant/versions/3/infer", TENSOR).statusCode()).isIn(404, 503);
    assertThat(node.get("/v2/models/assistant/ready").statusCode()).isEqualTo(200);
  }

  @Test
  void aStreamThatDoesNotBeginInTimeLosesToTheFallback() throws Exception {
    fallBack(LARGE, "small", "1ms");
    var answer = chat(STREAM);
    ScriptedEngines.Call one = node.engines.next();
    ScriptedEngines.Call other = node.engines.next();
    boolean inOrder = other.body().contains("small");

    answer(inOrder ? other : one);

    assertThat(modelOf(answer.get())).isEqualTo("small");
    assertThat(answer.get().headers().firstValue("rhizome-continue")).contains("false");
    assertThat((inOrder ? one : other).cancelled.await(Patience.LIMIT_SECONDS, TimeUnit.SECONDS))
        .isTrue();
  }

  @Test
  void aStreamThatHasBegunKeepsItsModel() throws Exception {
    var answer = chat(STREAM);
    ScriptedEngines.Call first = node.engines.next();
    first.begin(200, "text/event-stream");
    first.send("data: {\"choices\":[{\"index\":0,\"delta\":{\"content\":\"A\"}}]}\n\n");

    first.reply.onFailed(ServingError.engineBroke("it died"));

    assertThat(modelOf(answer.get())).isEqualTo(LARGE);
    assertThat(text(answer.get())).contains("\"A\"", "error");
    assertThat(node.counters().fallbacks()).isEmpty();
  }

  @Test
  void waitsForTheFirstAfterAllIfTheFallbackFailsToo() throws Exception {
    var answer = chat(CHAT);
    refuseNext(ErrorCode.OVERLOADED);
    refuseNext(ErrorCode.UNAVAILABLE);
    ScriptedEngines.Call again = node.engines.next();
    answer(again);

    assertThat(again.request.headers()).doesNotContainKey(EngineRequest.MAX_WAIT);
    assertThat(modelOf(answer.get())).isEqualTo(LARGE);
  }

  @Test
  void aRequestThatMayHaveRunAndIsNotRepeatableGoesToNoOtherModel() throws Exception {
    node.routing.limits = new RouteLimits(false, Long.MAX_VALUE, 8, true, true, false);
    var answer = chat(CHAT);

    refuseNext(ErrorCode.MAY_HAVE_RUN);

    assertThat(answer.get().statusCode()).isEqualTo(502);
    assertThat(node.failedRequests()).isEqualTo(1);
  }

  @Test
  void aTenantNeedsTheRightToTheFallbackAndIsAdmittedOnce() throws Exception {
    fallBack("gone", "echo", "1h");
    HttpRequest request =
        node.to("/v2/models/assistant/infer")
            .header("Authorization", "Bearer " + node.policy.key("acme", Role.CLIENT))
            .POST(HttpRequest.BodyPublishers.ofString(TENSOR))
            .build();

    node.policy.put("Tenant", "acme", "{\"models\":[\"assistant\"]}");
    HttpResponse<byte[]> without = node.send(request);
    node.policy.put("Tenant", "acme", "{\"concurrency\":1,\"models\":[\"assistant\",\"echo\"]}");

    assertThat(without.statusCode()).isEqualTo(503);
    assertThat(text(without))
        .contains("a fallback was skipped: the tenant may not use that model")
        .doesNotContain("echo");
    assertThat(node.send(request).statusCode()).isEqualTo(200);
    assertThat(node.send(request).statusCode()).isEqualTo(200);
  }

  @Test
  void anEmbedderAnswersForAnotherOnlyWithItsVectors() throws Exception {
    fallBack("gone", "minilm", "1h");
    String body = "{\"model\":\"assistant\",\"input\":\"a\"}";

    node.names.compareVectorsBy((first, second, embeds) -> Optional.of("other vectors"));
    HttpResponse<byte[]> refused = post("/v1/embeddings", body);
    node.names.compareVectorsBy((first, second, embeds) -> Optional.empty());

    assertThat(refused.statusCode()).isEqualTo(503);
    assertThat(text(refused)).contains("other vectors");
    assertThat(RestFixture.json(post("/v1/embeddings", body)).path("model").asText())
        .isEqualTo("minilm");
  }

  @Test
  void aTenantWithoutTheRightToAnyFallbackWaitsForTheFirstModel() throws Exception {
    String key = node.policy.key("acme", Role.CLIENT);
    node.policy.put("Tenant", "acme", "{\"models\":[\"assistant\"]}");
    HttpRequest request =
        node.to("/v1/chat/completions")
            .header("Authorization", "Bearer " + key)
            .POST(HttpRequest.BodyPublishers.ofString(STREAM))
            .build();
    FutureTask<HttpResponse<byte[]>> answer = new FutureTask<>(() -> node.send(request));
    new Thread(answer).start();

    ScriptedEngines.Call only = node.engines.next();
    answer(only);

    assertThat(only.request.headers()).doesNotContainKey(EngineRequest.MAX_WAIT);
    assertThat(modelOf(answer.get())).isEqualTo(LARGE);
  }
}
