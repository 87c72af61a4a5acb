// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static io.rhizome.node.Patience.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.Patience;
import io.rhizome.node.policy.access.Role;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The order of the ingress's guards, and its accounts, as a client of the HTTP port sees them. */
@Timeout(Patience.LIMIT_SECONDS)
@Tag("slow")
class IngressGuardsTest {
  private static final String EMBEDDINGS = "/v1/embeddings";

  @AutoClose private final RestFixture node = new RestFixture();
  private final String key = node.policy.key("acme", Role.CLIENT);

  private HttpRequest request(String path, String json) {
    return node.to(path)
        .header("x-api-key", key)
        .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
        .build();
  }

  private void assertRefused(String path, String json, int status, String words) throws Exception {
    HttpResponse<byte[]> response = node.send(request(path, json));
    assertThat(new String(response.body(), UTF_8)).contains(words);
    assertThat(response.statusCode()).isEqualTo(status);
    await().until(() -> node.memory.held() == 0);
  }

  @Test
  void theTenantAndTheModelAreCheckedBeforeTheBodyIsParsed() throws Exception {
    node.policy.put("Tenant", "acme", "{\"models\":[\"echo\"]}");

    assertRefused("/v2/models/eye/infer", "no JSON", 403, "may not use model 'eye'");
    assertRefused(EMBEDDINGS, "{'model':'minilm','input':[{}]}", 403, "may not use");
    assertRefused(EMBEDDINGS, "{'model':'echo','input':[{}]}", 400, "makes no embeddings");
  }

  @Test
  void embeddingsStopAtTheFirstValueThatIsNoTextOrOneTooMany() throws Exception {
    String body = "{'model':'minilm','input':[%s'a']}";

    assertRefused(EMBEDDINGS, body.formatted("{},".repeat(30_000)), 400, "input[0] must be a text");
    assertRefused(EMBEDDINGS, body.formatted("'',".repeat(16_384)), 400, "more than 16384 texts");
  }

  @Test
  void manyVectorsArriveWholeAndInOrder() throws Exception {
    String body = "{'model':'minilm','input':[%s'a']}".formatted("'👍',".repeat(9_999));

    JsonNode answer = RestFixture.json(node.send(request(EMBEDDINGS, body)));

    assertThat(answer.path("data")).hasSize(10_000);
    assertThat(answer.at("/data/9999/embedding").toString()).isEqualTo("[9999.0,0.5]");
    assertThat(node.tokens().uses().values())
        .singleElement()
        .satisfies(use -> assertThat(use.input()).isEqualTo(10_000));
    await().until(() -> node.memory.held() == 0);
  }

  @Test
  void theCutPartOfAnOverlongTextIsNotCharged() throws Exception {
    String body = "{'model':'minilm','input':'%s'}".formatted("word ".repeat(20_000));

    JsonNode answer = RestFixture.json(node.send(request(EMBEDDINGS, body)));

    assertThat(answer.at("/usage/prompt_tokens").asInt()).isEqualTo(8_192);
  }

  @Test
  void aRefusedBodyGivesTheTenantsPermitBack() throws Exception {
    node.policy.put("Tenant", "acme", "{\"concurrency\":1}");

    for (int i = 0; i < 3; i++) {
      assertRefused("/v2/models/echo/infer", "{'inputs':7}", 400, "must be a list");
      assertRefused(EMBEDDINGS, "{'model':'minilm'}", 400, "has no text");
    }
  }

  @Test
  void anAbandonedRequestCostsItsTextButNotTheBytesOfItsImages() throws Exception {
    node.policy.put("Tenant", "acme", "{\"tokensPerMinute\":100}");
    String image = "A".repeat(100_000);
    String chat =
        "{'model':'llama3.2-3b','messages':['%s'],'images':['%s']}"
            .formatted("word ".repeat(1_000), image);
    var answer = node.begin(request("/v1/chat/completions", chat));
    node.engines.next();

    answer.cancel(true);

    await().until(() -> !node.tokens().uses().isEmpty());
    assertThat(node.tokens().uses().values())
        .singleElement()
        .satisfies(
            use -> assertThat(use.input()).isEqualTo((chat.length() - image.length() + 4096) / 4));
    assertRefused("/v1/chat/completions", chat, 429, "used up its 100 tokens");
  }

  @Test
  void restConvertsAPromptForALanguageModelAsGrpcDoes() throws Exception {
    String body = "{'inputs':[{'name':'text_input','datatype':'BYTES','shape':[1],'data':['Hi']}]}";
    var answer = node.begin(request("/v2/models/llama3.2-3b/infer", body));

    ScriptedEngines.Call call = node.engines.next();
    call.begin(200, "text/event-stream");
    call.send("data: {\"choices\":[{\"text\":\" there\"}]}\n\ndata: [DONE]\n\n");
    call.reply.onCompleted();

    assertThat(call.request.path()).isEqualTo("/v1/completions");
    assertThat(RestFixture.json(answer.get()).at("/outputs/0/data/0").asText())
        .isEqualTo("Hi there");
  }
}
