// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Residency;
import io.rhizome.node.Patience;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.policy.access.Role;
import io.rhizome.node.serving.dispatch.stats.TokenCounters;
import io.rhizome.node.serving.engine.ResponseOrigin;
import java.io.BufferedReader;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class EngineEndpointTest {
  private static final String CHAT = "/v1/chat/completions";
  private static final String INFER = "/v2/models/triton/infer";
  private static final String EVENTS = "text/event-stream";
  private static final String TOKEN = "data: {\"choices\":[{\"delta\":{\"content\":\"a\"}}]}\n\n";
  private static final String USAGE =
      "data: {\"choices\":[],\"usage\":{\"prompt_tokens\":5,\"completion_tokens\":7}}\n\n";
  private static final String DONE = "data: [DONE]\n\n";

  private final RestFixture node = new RestFixture();

  @BeforeEach
  void attachTriton() {
    node.engines.offered.add(
        EngineResidency.asOpenInference(
            new Residency("triton", 1, "0".repeat(64), Residency.State.READY)));
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private CompletableFuture<HttpResponse<byte[]>> post(String path, String body) {
    return node.begin(path, body.getBytes(StandardCharsets.UTF_8));
  }

  private static String text(HttpResponse<byte[]> response) {
    return new String(response.body(), StandardCharsets.UTF_8);
  }

  @Test
  void passesBodiesAndAnswersAsTheyAre() throws Exception {
    String body = "{ \"model\": \"llama3.2:3b\", \"tools\": [{\"x\": 1.0}], \"messages\": [] }";
    var answer = post(CHAT, body);
    ScriptedEngines.Call call = node.engines.next();
    assertThat(call.body()).isEqualTo(body);
    assertThat(call.request.path()).isEqualTo(CHAT);
    call.begin(200, "application/json");
    call.send("{\"choices\": ");
    call.send("[]}");
    call.reply.onCompleted();

    HttpResponse<byte[]> response = answer.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
    assertThat(response.statusCode()).isEqualTo(200);
    assertThat(text(response)).isEqualTo("{\"choices\": []}");
    assertThat(response.headers().firstValue("server")).isEmpty();
  }

  @Test
  void requestsUsageFromTheEngineAndStripsItUnlessTheClientAsked() throws Exception {
    var without = post(CHAT, "{\"model\":\"llama3.2-3b\",\"stream\":true}");
    ScriptedEngines.Call call = node.engines.next();
    assertThat(call.body()).contains("\"stream_options\":{\"include_usage\":true}");
    answer(call);
    assertThat(text(without.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS))).isEqualTo(TOKEN + DONE);

    String asks =
        "{\"model\":\"llama3.2-3b\",\"stream\":true,\"stream_options\":{\"include_usage\":true}}";
    var with = post(CHAT, asks);
    call = node.engines.next();
    assertThat(call.body()).isEqualTo(asks);
    answer(call);
    assertThat(text(with.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)))
        .isEqualTo(TOKEN + USAGE + DONE);
  }

  private static void answer(ScriptedEngines.Call call) throws InterruptedException {
    call.begin(200, EVENTS);
    call.send(TOKEN);
    call.send(USAGE + DONE);
    call.reply.onCompleted();
  }

  @Test
  void cancelsTheRequestOfAClientThatLeaves() throws Exception {
    HttpClient leaving = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    var answer =
        leaving.sendAsync(
            node.to(CHAT)
                .POST(BodyPublishers.ofString("{\"model\":\"llama3.2-3b\",\"stream\":true}"))
                .build(),
            BodyHandlers.ofInputStream());
    ScriptedEngines.Call call = node.engines.next();
    call.begin(200, EVENTS);
    call.send(TOKEN);
    try (InputStream stream = answer.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS).body()) {
      BufferedReader reader =
          new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8));
      assertThat(reader.readLine()).isEqualTo(TOKEN.strip());
      assertThat(call.cancelled.getCount()).isEqualTo(1);
    }
    assertThat(call.cancelled.await(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void passesAFormThatNamesAModel() throws Exception {
    String form =
        "--b\r\nContent-Disposition: form-data; name=model\r\n\r\nllama3.2-3b\r\n--b--\r\n";
    var _ =
        node.begin(
            node.to("/v1/audio/transcriptions")
                .header("content-type", "multipart/form-data; boundary=b")
                .POST(BodyPublishers.ofString(form))
                .build());
    assertThat(node.engines.next().body()).isEqualTo(form);
  }

  @Test
  void cancelsAnInferenceRequestWhoseClientLeavesBeforeTheAnswer() throws Exception {
    var answer = post(INFER, "{}");
    ScriptedEngines.Call call = node.engines.next();

    answer.cancel(true);

    assertThat(call.cancelled.await(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
  }

  @Test
  void releasesATenantsConcurrencySlotAfterAFailedInference() throws Exception {
    String key = node.policy.key("acme", Role.CLIENT);
    node.policy.put("Tenant", "acme", "{\"concurrency\":1}");
    for (int i = 0; i < 2; i++) {
      var answer =
          node.begin(
              node.to(INFER).header("x-api-key", key).POST(BodyPublishers.ofString("{}")).build());
      node.engines.next().reply.onFailed(new ServingError(ErrorCode.UNAVAILABLE, "no"));
      assertThat(answer.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS).statusCode()).isEqualTo(503);
    }
  }

  @Test
  void findsTheModelOfAStoredResponseInItsId() throws Exception {
    String path =
        "/v1/responses/"
            + new ResponseOrigin("0".repeat(8), "0".repeat(8), "llama3.2:3b").appendTo("resp_1");
    for (String asked : List.of("GET ", "DELETE ", "POST /cancel", "GET /input_items")) {
      String[] parts = asked.split(" ", -1);
      var answer =
          node.begin(node.to(path + parts[1]).method(parts[0], BodyPublishers.noBody()).build());
      ScriptedEngines.Call call = node.engines.next();
      assertThat(call.request.method() + call.request.path()).isEqualTo(parts[0] + path + parts[1]);
      answer(call);
      assertThat(answer.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS).statusCode()).isEqualTo(200);

      var unknown =
          node.begin(
              node.to("/v1/responses/resp_1" + parts[1])
                  .method(parts[0], BodyPublishers.noBody())
                  .build());
      assertThat(unknown.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS).statusCode())
          .as(asked)
          .isEqualTo(404);
    }
  }

  @Test
  void chargesForReadingAResponseOnlyIfItRanInTheBackground() throws Exception {
    String path =
        "/v1/responses/"
            + new ResponseOrigin("0".repeat(8), "0".repeat(8), "llama3.2:3b").appendTo("resp_1");
    for (boolean background : List.of(false, true)) {
      var answer = node.begin(node.to(path).build());
      ScriptedEngines.Call call = node.engines.next();
      call.begin(200, "application/json");
      call.send("{\"background\":" + background + ",\"usage\":{\"output_tokens\":7}}");
      call.reply.onCompleted();
      answer.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
      assertThat(node.tokens().uses()).hasSize(background ? 1 : 0);
    }
  }

  @Test
  void pointsTheWayForBatchesAndForTheManagementOfModels() throws Exception {
    for (String method : List.of("GET", "POST", "DELETE")) {
      for (String path :
          List.of(
              "/v1/files",
              "/v1/files/f/content",
              "/v1/batches?limit=1",
              "/v1/batches/b/cancel",
              "/api/push",
              "/api/create")) {
        HttpResponse<byte[]> answer =
            node.begin(node.to(path).method(method, BodyPublishers.noBody()).build())
                .get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
        assertThat(answer.statusCode()).as(method + path).isEqualTo(404);
        assertThat(text(answer))
            .contains(path.startsWith("/v1/") ? "file as it is to /v1/jobs" : "engine's machine");
      }
    }
  }

  @Test
  void saysWhetherAClientsAddressNeedsV1() throws Exception {
    assertThat(advice("POST", "/v1/api/chat")).contains("without /v1");
    assertThat(advice("GET", "/v1/api/tags")).contains("without /v1");
    assertThat(advice("POST", "/responses")).contains("with /v1 at its end");
    assertThat(advice("GET", "/models")).contains("with /v1 at its end");
  }

  private String advice(String method, String path) throws Exception {
    HttpResponse<byte[]> answer =
        node.begin(node.to(path).method(method, BodyPublishers.noBody()).build())
            .get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
    assertThat(answer.statusCode()).as(method + path).isEqualTo(404);
    return text(answer);
  }

  @Test
  void endsABrokenStreamWithAnError() throws Exception {
    var answer = post(CHAT, "{\"model\":\"llama3.2-3b\",\"stream\":true}");
    ScriptedEngines.Call call = node.engines.next();
    call.begin(200, EVENTS);
    call.send(TOKEN + "data: {\"cho");
    call.reply.onFailed(new ServingError(ErrorCode.MAY_HAVE_RUN, "the engine died"));
    assertThat(text(answer.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS)))
        .startsWith(TOKEN + "data: {\"error\":{\"message\":")
        .contains("the engine died")
        .endsWith("}}\n\n");
  }

  @Test
  void answersErrorsInTheFormOfTheApi() throws Exception {
    for (String[] bad :
        new String[][] {
          {"{\"messages\":[]}", "400", "field 'model' is missing"},
          {"{\"model\":\"\"}", "400", "field 'model' is missing or empty"},
          {"[]", "400", "must be a JSON object"},
        }) {
      HttpResponse<byte[]> refused =
          post(CHAT, bad[0]).get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
      assertThat(refused.statusCode()).hasToString(bad[1]);
      assertThat(RestFixture.json(refused).at("/error/message").asText()).contains(bad[2]);
      assertThat(RestFixture.json(refused).at("/error/type").asText())
          .isEqualTo("invalid_request_error");
    }
    HttpResponse<byte[]> ollama =
        post("/api/chat", "{}").get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
    assertThat(RestFixture.json(ollama).get("error").asText()).contains("'model' is missing");
    assertThat(RestFixture.json(node.get("/v1/unknown")).at("/error/message").asText())
        .contains("GET '/v1/unknown'");
  }

  @Test
  void countsRequestsAgainstTheLimitsOfTheTenant() throws Exception {
    String key = node.policy.key("acme", Role.CLIENT);
    node.policy.put("Tenant", "acme", "{\"concurrency\":1}");
    byte[] body = "{\"model\":\"llama3.2-3b\"}".getBytes(StandardCharsets.UTF_8);
    var first =
        node.begin(
            node.to(CHAT).header("x-api-key", key).POST(BodyPublishers.ofByteArray(body)).build());
    ScriptedEngines.Call call = node.engines.next();
    assertThat(call.request.headers()).doesNotContainKey("x-api-key");

    HttpResponse<byte[]> second = node.post(CHAT, body, "Authorization", "Bearer " + key);
    assertThat(second.statusCode()).isEqualTo(429);
    assertThat(second.headers().firstValue("retry-after")).contains("1");
    assertThat(RestFixture.json(second).at("/error/code").asText())
        .isEqualTo("rate_limit_exceeded");

    call.begin(200, "application/json");
    call.reply.onCompleted();
    assertThat(first.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS).statusCode()).isEqualTo(200);
  }

  @Test
  void countsTheTokensOfATenant() throws Exception {
    String key = node.policy.key("acme", Role.CLIENT);
    node.policy.put("Tenant", "acme", "{\"tokensPerMinute\":10}");
    byte[] body = "{\"model\":\"llama3.2:3b\",\"stream\":true}".getBytes(StandardCharsets.UTF_8);
    var first =
        node.begin(
            node.to(CHAT).header("x-api-key", key).POST(BodyPublishers.ofByteArray(body)).build());
    answer(node.engines.next());
    first.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);

    await().until(() -> !node.tokens().uses().isEmpty());
    TokenCounters.User user = node.tokens().uses().firstKey();
    assertThat(user.model()).isEqualTo("llama3.2-3b");
    assertThat(user.tenant()).isEqualTo("acme");
    var use = Objects.requireNonNull(node.tokens().uses().get(user));
    assertThat(use.input()).isEqualTo(5);
    assertThat(use.output()).isEqualTo(7);

    HttpResponse<byte[]> second = node.post(CHAT, body, "x-api-key", key);
    assertThat(second.statusCode()).isEqualTo(429);
    assertThat(second.headers().firstValueAsLong("retry-after").getAsLong()).isBetween(10L, 18L);
  }

  @Test
  void passesNothingToPathsThatChangeAnEngine() throws Exception {
    for (String path : new String[] {"/v1/load_lora_adapter", "/v1/models/pull.x"}) {
      HttpResponse<byte[]> refused =
          post(path, "{\"model\":\"llama3.2-3b\"}").get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
      assertThat(refused.statusCode()).isEqualTo(400);
      assertThat(text(refused)).contains("engines get no requests for '" + path);
    }
  }

  @Test
  void resolvesAnAliasForAnEngineOfTheOpenInferenceProtocol() throws Exception {
    node.policy.put("Model", "prod", "{\"model\":\"triton\",\"versions\":[1]}");

    var response = post("/v2/models/prod/infer", "raw");
    answer(node.engines.next());

    assertThat(response.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS).statusCode()).isEqualTo(200);
  }

  @Test
  void leavesRhizomesOwnPathsAlone() throws Exception {
    HttpResponse<byte[]> jobs =
        post("/v1/jobs/x/unknown", "{}").get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
    assertThat(jobs.statusCode()).isEqualTo(404);
    assertThat(RestFixture.json(jobs).get("error").asText()).contains("no such path");
  }

  /** Threat model: an attached engine cannot "run a page or a script at the console's origin". */
  @Test
  void givesBrowsersAnEnginesPagesAndScriptsAsPlainText() throws Exception {
    for (String type :
        List.of(
            "text/html",
            "TEXT/JavaScript; charset=utf-8",
            "application/x-ecmascript",
            "text/css",
            "image/svg+xml",
            "multipart/x-mixed-replace; boundary=b",
            "application/json; a=b, text/javascript")) {
      assertThat(typeAtClient(CHAT, type)).as(type).startsWith("text/plain");
      assertThat(typeAtClient(INFER, type)).as(type).startsWith("text/plain");
    }
  }

  @Test
  void keepsTheTypesOfData() throws Exception {
    for (String type :
        List.of("application/json", "audio/mpeg", "text/vtt", "multipart/mixed; boundary=xml")) {
      assertThat(typeAtClient(CHAT, type)).isEqualTo(type);
    }
  }

  private String typeAtClient(String path, String typeAtEngine) throws Exception {
    var answer = post(path, "{\"model\":\"llama3.2-3b\"}");
    ScriptedEngines.Call call = node.engines.next();
    call.begin(200, typeAtEngine);
    call.send("content");
    call.reply.onCompleted();

    HttpResponse<byte[]> response = answer.get(Patience.LIMIT_SECONDS, TimeUnit.SECONDS);
    assertThat(text(response)).isEqualTo("content");
    assertThat(response.headers().allValues("x-content-type-options")).containsExactly("nosniff");
    return response.headers().firstValue("content-type").orElseThrow();
  }
}
