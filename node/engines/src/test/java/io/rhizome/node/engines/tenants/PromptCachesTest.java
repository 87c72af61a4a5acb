// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.tenants;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.gossip.Bytes;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.engines.FakeRequester;
import io.rhizome.node.engines.RecordedResponse;
import io.rhizome.node.engines.probe.EngineKind;
import io.rhizome.node.engines.translate.Fields;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** JSON in this test has single quotes in place of double ones. */
class PromptCachesTest {
  private static final String CHAT = "/v1/chat/completions";
  private static final EngineModel TWO_SLOTS = new EngineModel("m", true, 0, true, true, 2);

  private final TenantIsolation isolation = new TenantIsolation(() -> Bytes.of(new byte[32]));
  private final PromptCaches caches = new PromptCaches();
  private final List<Sent> sent = new ArrayList<>();
  private final RecordedResponse client = new RecordedResponse();
  private EngineKind kind = EngineKind.VLLM;
  private Map<String, String> headers = Map.of();

  private record Sent(JsonNode body, ResponseListener reply) {
    String salt() {
      return body.path("cache_salt").asText();
    }

    boolean reuses() {
      return body.path("cache_prompt").asBoolean(true);
    }

    int slot() {
      return body.path("id_slot").asInt(-1);
    }

    Sent answered() {
      reply.onHead(200, Map.of());
      reply.onCompleted();
      return this;
    }
  }

  @Test
  void eachTenantHasItsOwnSaltWhichNoOtherCallerCanChoose() {
    for (EngineKind salting : List.of(EngineKind.VLLM, EngineKind.SGLANG)) {
      kind = salting;
      headers = Map.of();
      String salt = send("clinic", CHAT, "").salt();
      assertThat(salt)
          .hasSize(64)
          .isEqualTo(send("clinic", "/v1/messages", ",'cache_salt':null").salt());
      assertThat(send("clinic", CHAT, ",'cache_salt':'ward'").salt())
          .hasSize(64)
          .isNotEqualTo(salt);
      assertThat(send("", CHAT, "").body()).hasSize(1);

      for (String other : List.of("shop", "")) {
        for (String field : List.of("cache_salt", "cache\\u005fsalt", "extra_key")) {
          assertThat(send(other, CHAT, ",'%s':'%s'".formatted(field, salt)).body().toString())
              .doesNotContain(salt);
        }
        headers = Map.of(EngineRequest.CACHE_SALT, salt);
        assertThat(send(other, CHAT, "").salt()).isNotEqualTo(salt);
      }
    }
  }

  @Test
  void anEngineThatRefusesTheSaltGetsTheRequestWithoutIt() {
    byte[] error = "extra_forbidden: cache_salt".getBytes(UTF_8);
    send("clinic", CHAT, "")
        .reply()
        .onFailed(
            new ServingError(ErrorCode.UNSUITABLE, "", 0, new ErrorResponse(400, Map.of(), error)));

    assertThat(sent.get(1).answered().body()).hasSize(1);
    assertThat(client.events).containsExactly("head 200 null", "completed");
    kind = EngineKind.OPENAI;
    assertThat(send("clinic", CHAT, "").body()).hasSize(1);
  }

  @Test
  void llamaCppChoosesTheSlotsOfKeylessCallersUntilASecondTenantComes() {
    kind = EngineKind.LLAMA_CPP;
    assertThat(send("", CHAT, "").answered().body()).hasSize(1);
    assertThat(send("", CHAT, "").answered().body()).hasSize(1);

    Sent shop = send("shop", CHAT, ",'cache_prompt':true").answered();
    Sent owner = send("default", CHAT, ",'id_slot':" + shop.slot()).answered();
    Sent again = send("shop", CHAT, "").answered();

    assertThat(List.of(shop, owner)).noneMatch(Sent::reuses);
    assertThat(again.reuses()).isTrue();
    assertThat(again.slot()).isEqualTo(shop.slot()).isNotEqualTo(owner.slot());
  }

  @Test
  void theFirstTenantReusesNothingFromBeforeTheNodeStarted() {
    kind = EngineKind.LLAMA_CPP;
    Sent first = send("shop", CHAT, "");
    Sent second = send("shop", CHAT, "");

    assertThat(List.of(first.answered(), second.answered())).noneMatch(Sent::reuses);
    assertThat(send("shop", CHAT, "").body()).as("both slots are its own").hasSize(1);
  }

  @Test
  void aRequestForSeveralAnswersClearsOtherSlotsHoweverItIsSpelled() {
    kind = EngineKind.LLAMA_CPP;
    for (String several : List.of("'n':2", "'\\u006E' : 2", "'n\\u005fcmpl':12", "'n':0.2e1")) {
      assertThat(send("shop", CHAT, "," + several).body().has("prompt")).as(several).isTrue();
    }
    assertThat(send("shop", CHAT, ",'n':1").body().has("prompt")).isFalse();
  }

  /** The test keeps the true contents of the slots. A cancelled request may not have been read. */
  @Test
  void noRequestReusesTheSlotOfAnotherTenant() {
    kind = EngineKind.LLAMA_CPP;
    String[] contents = {"earlier", "earlier"};
    Random random = new Random(1);
    int reused = 0;
    for (int i = 0; i < 2000; i++) {
      String tenant = "t" + random.nextInt(3);
      sent.clear();
      Sent request = send(tenant, random.nextInt(5) == 0 ? "/v1/messages" : CHAT, "");
      if (request.body().has("prompt")) {
        List.copyOf(sent).forEach(overwrite -> contents[overwrite.answered().slot()] = "");
        request = sent.get(sent.size() - 1);
      }
      int slot = request.slot() < 0 ? random.nextInt(2) : request.slot();
      if (request.reuses()) {
        assertThat(contents[slot]).as("request %d", i).isIn("", tenant);
        reused++;
      }
      if (random.nextInt(4) == 0) {
        contents[slot] = random.nextBoolean() ? tenant : contents[slot];
        request.reply().onFailed(new ServingError(ErrorCode.CANCELLED, ""));
      } else {
        contents[slot] = tenant;
        request.answered();
      }
    }
    assertThat(reused).isGreaterThan(500);
  }

  private Sent send(String tenant, String path, String more) {
    byte[] body = ("{'model':'m'" + more + "}\n").replace('\'', '"').getBytes(UTF_8);
    FakeRequester from = FakeRequester.of(tenant);
    var _ =
        isolation.call(
            new EngineRequest("POST", path, headers, body),
            from,
            client,
            (edited, reply) -> caches.send(kind, TWO_SLOTS, edited, from, this::record, reply));
    return sent.get(sent.size() - 1);
  }

  private StreamHandle record(EngineRequest request, ResponseListener reply) {
    sent.add(new Sent(Fields.parse(new String(request.body(), UTF_8)), reply));
    return StreamHandle.NONE;
  }
}
