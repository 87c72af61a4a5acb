// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.tenants;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.Bytes;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.engines.FakeRequester;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** JSON in this test has single quotes in place of double ones. */
class TenantIsolationTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Requester CLINIC = FakeRequester.of("clinic");
  private static final Requester SHOP = FakeRequester.of("shop");
  private static final Requester HOUSEHOLD = FakeRequester.of("default");
  private static final String RESPONSES = "/v1/responses";
  private static final String INFER = "/v2/models/m/infer";
  private static final String STORED =
      "{'id':'resp_1','output':[{'id':'msg_1','text':'a'}],'metadata':{'id':'resp_1'}}";

  private Bytes key = key(1);
  private TenantIsolation isolation = new TenantIsolation(() -> key);
  private Map<String, String> headers = Map.of();
  private int chunkBytes = 1 << 20;

  /** One request through the isolation, at an engine that honours the demand for chunks. */
  private final class Exchange implements ResponseListener, StreamHandle {
    EngineRequest sent = new EngineRequest("", "", Map.of(), new byte[0]);
    ResponseListener engine = this;
    String refusal = "";
    final ByteArrayOutputStream answer = new ByteArrayOutputStream();
    final StreamHandle call;
    int demand;

    Exchange(Requester from, String path, String body) {
      EngineRequest request = new EngineRequest("POST", path, headers, bytes(body));
      call =
          isolation.call(
              request,
              from,
              this,
              (edited, reply) -> {
                sent = edited;
                engine = reply;
                return this;
              });
    }

    String body() {
      return new String(sent.body(), UTF_8).replace('"', '\'');
    }

    String answer(String type, String text) {
      byte[] bytes = bytes(text);
      call.request(1);
      engine.onHead(200, Map.of("content-type", type));
      for (int at = 0; at < bytes.length; at += chunkBytes) {
        assertThat(demand--).isEqualTo(1);
        engine.onChunk(Arrays.copyOfRange(bytes, at, Math.min(bytes.length, at + chunkBytes)));
      }
      return answer.toString(UTF_8).replace('"', '\'');
    }

    @Override
    public void request(int chunks) {
      demand += chunks;
    }

    @Override
    public void cancel() {}

    @Override
    public void onHead(int status, Map<String, String> engineHeaders) {}

    @Override
    public void onChunk(byte[] bytes) {
      answer.writeBytes(bytes);
      call.request(1);
    }

    @Override
    public void onCompleted() {}

    @Override
    public void onFailed(ServingError failure) {
      refusal = failure.message();
    }
  }

  private static Bytes key(int first) {
    byte[] bytes = new byte[32];
    bytes[0] = (byte) first;
    return Bytes.of(bytes);
  }

  private static byte[] bytes(String json) {
    return json.replace('\'', '"').getBytes(UTF_8);
  }

  private static String at(String json, String pointer) throws IOException {
    return JSON.readTree(bytes(json)).at(pointer).asText();
  }

  private String stored(String pointer) throws IOException {
    return at(new Exchange(CLINIC, RESPONSES, "{}").answer("application/json", STORED), pointer);
  }

  private Exchange continuing(Requester from, String id) {
    return new Exchange(from, RESPONSES, "{'previous_response_id':'" + id + "'}");
  }

  @Test
  void letsOnlyItsTenantContinueAResponse() throws Exception {
    String id = stored("/id");
    isolation = new TenantIsolation(() -> key);

    assertThat(id).startsWith("resp_").doesNotContain("resp_1");
    assertThat(continuing(CLINIC, id).body()).isEqualTo("{'previous_response_id':'resp_1'}");
    assertThat(continuing(SHOP, id).refusal).contains("is not a response of tenant 'shop'");
    assertThat(continuing(SHOP, "resp_1").refusal).contains("previous_response_id 'resp_1'");
    assertThat(continuing(CLINIC, id + "00").refusal).isNotEmpty();
    assertThat(continuing(FakeRequester.ANONYMOUS, id).body()).contains(id);
    assertThat(new Exchange(CLINIC, RESPONSES + "/" + id + "/cancel", "{}").sent.path())
        .isEqualTo("/v1/responses/resp_1/cancel");
    assertThat(new Exchange(SHOP, RESPONSES + "/" + id + "/cancel", "{}").refusal).isNotEmpty();
  }

  @Test
  void findsAFieldHoweverItIsWritten() {
    for (String body :
        List.of(
            "{'Previous_Response_ID':'resp_1'}",
            "{'previous_response_id':null,'previous_response_id':'resp_1'}",
            "{'previou\u017f_response_\\u0069d':'resp_1'}",
            "{'previous_response_id':['resp_1']}",
            "{'previous_response_id':1}")) {
      assertThat(new Exchange(SHOP, RESPONSES, body).refusal)
          .as(body)
          .contains("is not a response");
    }
  }

  @Test
  void keepsConversationsOverARotationOfTheKey() throws Exception {
    String id = stored("/id");

    key = key(2);

    assertThat(continuing(CLINIC, id).body()).contains("'resp_1'");
  }

  @Test
  void letsOnlyItsTenantReferToAnItem() throws Exception {
    String body = "{'input':[{'type':'item_reference','id':'%s'},'text']}";
    String own = body.formatted(stored("/output/0/id"));

    assertThat(new Exchange(CLINIC, RESPONSES, own).body()).isEqualTo(body.formatted("msg_1"));
    assertThat(new Exchange(SHOP, RESPONSES, own).body()).doesNotContain("'msg_1'");
    assertThat(new Exchange(SHOP, RESPONSES, body.formatted("msg_1")).body())
        .doesNotContain("'msg_1'");
    assertThat(stored("/metadata/id")).isEqualTo("resp_1");
  }

  @Test
  void givesEachTenantItsOwnConversationOfAName() throws Exception {
    Exchange first = new Exchange(CLINIC, RESPONSES, "{'conversation':'c1'}");
    String atEngine = at(first.body(), "/conversation");

    assertThat(first.answer("application/json", "{'conversation':{'id':'" + atEngine + "'}}"))
        .isEqualTo("{'conversation':{'id':'c1'}}");
    assertThat(new Exchange(CLINIC, RESPONSES, "{'conversation':{'id':'c1'}}").body())
        .contains(atEngine);
    assertThat(new Exchange(SHOP, RESPONSES, "{'conversation':'c1'}").body())
        .doesNotContain(atEngine);
  }

  @Test
  void sealsTheIdsOfAStreamWhereverItsChunksEnd() throws Exception {
    String stream =
        """
        : {'

        event: response.created\r
        data: {'response':{'tools':[{},[[{'id':'x'}]]],'id':'%1$s','output':[{'id':'%2$s'}]}}\r
        \r
        data: {'delta':'\\'id\\':\\'resp_1\\' é\\\\','item_id':'%2$s'}

        data: [DONE]

        """;
    String expected = stream.formatted(stored("/id"), stored("/output/0/id"));

    for (chunkBytes = 1; chunkBytes < 40; chunkBytes++) {
      assertThat(
              new Exchange(CLINIC, RESPONSES, "{}")
                  .answer("text/event-stream", stream.formatted("resp_1", "msg_1")))
          .isEqualTo(expected);
    }
  }

  @Test
  void givesEachTenantItsOwnSequencesAndKeepsBinaryData() throws Exception {
    String json = "{'inputs':[],'parameters':{'sequence_id':7,'sequence_start':true}}";
    headers = Map.of("inference-header-content-length", Integer.toString(json.length()));
    Exchange clinic = new Exchange(CLINIC, INFER, json + "}binary");
    int length =
        Integer.parseInt(clinic.sent.headers().getOrDefault("inference-header-content-length", ""));

    assertThat(clinic.body().substring(length)).isEqualTo("}binary");
    assertThat(Integer.parseInt(at(clinic.body().substring(0, length), "/parameters/sequence_id")))
        .isPositive()
        .isNotEqualTo(7);
    assertThat(new Exchange(CLINIC, INFER, json + "}binary").body()).isEqualTo(clinic.body());
    assertThat(new Exchange(SHOP, INFER, json + "}binary").body()).isNotEqualTo(clinic.body());
    assertThat(new Exchange(SHOP, INFER, "{}").refusal).contains("inference-header-content-length");

    headers = Map.of();
    String none = "{'parameters':{'sequence_id':0},'inputs':[{'data':[NaN]}]}";
    assertThat(new Exchange(SHOP, INFER, none).body()).isEqualTo(none);
  }

  @Test
  void letsOnlyTheDefaultTenantChooseHowAModelIsLoaded() {
    String body =
        "{'keep_alive':0, 'KEEP_ALIVE':'0s' ,'prompt':'a','shift':false,'options':{'num_ctx':1,'num_gpu':0},'ttl':1}";

    assertThat(new Exchange(SHOP, "/api/generate", body).body())
        .isEqualTo("{ 'prompt':'a','shift':false,'options':{'num_ctx':1}}");
    assertThat(new Exchange(HOUSEHOLD, "/api/generate", body).body()).isEqualTo(body);
    assertThat(new Exchange(FakeRequester.ANONYMOUS, "/api/generate", body).body()).isEqualTo(body);
  }

  @Test
  void neverTurnsARequestToUnloadIntoOneToLoad() {
    for (String body :
        List.of(
            "{'keep_alive':0}",
            "{'prompt':'','Keep_Alive':'0s','options':null}",
            "{'messages':[],'keep_alive':'0h0m'}",
            "{'keep_alive':0.0,'messages':null}")) {
      Exchange refused = new Exchange(SHOP, "/api/chat", body);

      assertThat(refused.refusal).as(body).contains("may not unload");
      assertThat(refused.body()).isEmpty();
      assertThat(new Exchange(HOUSEHOLD, "/api/chat", body).body()).isEqualTo(body);
    }
    assertThat(new Exchange(SHOP, "/api/chat", "{'keep_alive':'0.5h'}").body()).isEqualTo("{}");
  }

  @Test
  void appliesTheListOfModelsToAdapters() {
    Requester listed = new FakeRequester("shop", Set.of("m", "shop-lora"), Set.of());
    String path = "/v1/completions";

    for (String body :
        List.of(
            "{'lora_path':'other'}",
            "{'lora_path':['shop-lora','other']}",
            "{'lora_path':'/x/shop-lora'}",
            "{'lora':[{'id':0}]}",
            "{'draft_model':'other'}")) {
      assertThat(new Exchange(listed, path, body).refusal).contains("models of tenant 'shop'");
      assertThat(new Exchange(SHOP, path, body).body()).isEqualTo(body);
    }
    String allowed = "{'lora_path':['shop-lora',null],'lora':[]}";
    assertThat(new Exchange(listed, path, allowed).body()).isEqualTo(allowed);
  }

  @Test
  void passesALongPromptAndRefusesEndlessIds() {
    String prompt = "{'input':'" + "x".repeat(1 << 20) + "'}";

    assertThat(new Exchange(SHOP, RESPONSES, prompt).body()).isEqualTo(prompt);
    assertThat(
            new Exchange(SHOP, RESPONSES, "{'input':[" + "{'id':'a'},".repeat(20_000) + "{}]}")
                .refusal)
        .contains("more than 16384 ids");
  }

  @Test
  void removesMembersAsATreeWouldAndSurvivesDamagedBodies() throws Exception {
    Random random = new Random(1);
    List<String> names = List.of("ttl", "keep_alive", "a", "b,{");
    List<String> values = List.of("0", "-1.5e3", "'5m'", "null", "true", "{'ttl':[1]}", "[ ]");
    for (int round = 0; round < 2000; round++) {
      StringBuilder body = new StringBuilder("{");
      for (int left = random.nextInt(5); left > 0; left--) {
        String gap = " \n".repeat(random.nextInt(2));
        body.append(
            gap
                + "'"
                + names.get(random.nextInt(names.size()))
                + "'"
                + gap
                + ":"
                + gap
                + values.get(random.nextInt(values.size()))
                + gap
                + (left > 1 ? "," : ""));
      }
      body.append("}");
      JsonNode expected =
          ((ObjectNode) JSON.readTree(bytes(body.toString())))
              .without(List.of("ttl", "keep_alive"));

      assertThat(JSON.readTree(new Exchange(SHOP, RESPONSES, body.toString()).sent.body()))
          .as("%s", body)
          .isEqualTo(expected);

      body.setCharAt(random.nextInt(body.length()), "{}[]',:\\\0".charAt(random.nextInt(9)));
      Exchange damaged = new Exchange(SHOP, "/api/chat", body.toString());
      assertThat(damaged.refusal.isEmpty()).isNotEqualTo(damaged.body().isEmpty());
    }
  }
}
