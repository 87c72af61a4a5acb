// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.policy.access.Role;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

class LanguageModelEndpointsTest {
  private static final RestFixture NODE = new RestFixture();

  @AfterAll
  static void stop() {
    NODE.close();
  }

  private static JsonNode get(String path) throws Exception {
    return RestFixture.json(NODE.get(path));
  }

  private static HttpResponse<byte[]> embed(String body) throws Exception {
    return NODE.post("/v1/embeddings", body.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void listsTheModelsThatLanguageClientsCanUse() throws Exception {
    assertThat(get("/v1/models").at("/data").findValuesAsText("id"))
        .containsExactly("llama3.2-3b", "minilm");
    assertThat(get("/api/tags").at("/models").findValuesAsText("name"))
        .containsExactly("llama3.2-3b", "minilm");
  }

  @Test
  void anErrorSpellsAModelAsTheClientDid() throws Exception {
    JsonNode error = RestFixture.json(embed("{\"model\":\"qwen3:8b\",\"input\":\"a\"}"));

    assertThat(error.at("/error/message").asText())
        .contains("'qwen3:8b'")
        .doesNotContain("qwen3-8b");
  }

  @Test
  void findsAModelByTheNameOfItsEngine() throws Exception {
    assertThat(get("/v1/models/llama3.2:3b").at("/id").asText()).isEqualTo("llama3.2-3b");
    HttpResponse<byte[]> unknown = NODE.get("/v1/models/gpt-4o");
    assertThat(unknown.statusCode()).isEqualTo(404);
    assertThat(RestFixture.json(unknown).at("/error/code").asText()).isEqualTo("model_not_found");
  }

  @Test
  void suggestsAModelOnlyToThoseWhoMayUseIt() throws Exception {
    assertThat(get("/v1/models/llama3.2").at("/error/message").asText())
        .endsWith("; did you mean 'llama3.2-3b'?");
    assertThat(get("/v1/models/minilmm").at("/error/message").asText())
        .endsWith("; did you mean 'minilm'?");

    String key = NODE.policy.key("narrow", Role.CLIENT);
    NODE.policy.put("Tenant", "narrow", "{\"models\":[\"minilm\"]}");
    HttpResponse<byte[]> hidden =
        NODE.send(NODE.to("/v1/models/llama3.2").header("Authorization", "Bearer " + key).build());
    assertThat(RestFixture.json(hidden).at("/error/message").asText())
        .isEqualTo("no model 'llama3.2'; GET /v1/models lists the models");
  }

  @Test
  void theErrorForAnUnknownNameSuggestsNoOutage() throws Exception {
    HttpResponse<byte[]> unknown =
        NODE.post("/api/show", "{\"model\":\"nope\"}".getBytes(StandardCharsets.UTF_8));

    assertThat(unknown.statusCode()).isEqualTo(404);
    assertThat(RestFixture.json(unknown).path("error").asText())
        .isEqualTo("no model 'nope'; GET /v1/models lists the models");
  }

  @Test
  void refusesAPromptInTheBodyThatDiffersFromThatOfTheParameters() throws Exception {
    String field = "\"input_type\":\"query\"";
    String parameters = "\"parameters\":{\"input_type\":\"passage\"}";

    for (String both : new String[] {field + "," + parameters, parameters + "," + field}) {
      byte[] body = ("{" + both + ",\"inputs\":[]}").getBytes(StandardCharsets.UTF_8);
      assertThat(NODE.post("/v2/models/minilm/infer", body).body())
          .asString(StandardCharsets.UTF_8)
          .contains("gives its input_type twice");
    }
  }

  @Test
  void describesAnEmbedderToOllamasAndTeisClients() throws Exception {
    byte[] name = "{\"model\":\"minilm\"}".getBytes(StandardCharsets.UTF_8);

    assertThat(get("/v1/models/minilm").path("dimensions").asInt()).isEqualTo(2);
    assertThat(RestFixture.json(NODE.post("/api/show", name)).path("capabilities"))
        .hasToString("[\"embedding\"]");
    assertThat(get("/info").path("model_type").has("embedding")).isTrue();
    assertThat(NODE.get("/info?model=echo").statusCode()).isEqualTo(404);
    assertThat(NODE.get("/health").statusCode()).isEqualTo(200);
  }

  @Test
  void listsForATenantOnlyItsModels() throws Exception {
    String key = NODE.policy.key("acme", Role.CLIENT);
    NODE.policy.put("Tenant", "acme", "{\"models\":[\"chat\"]}");
    NODE.policy.put("Model", "chat", "{\"model\":\"llama3.2-3b\",\"versions\":[1]}");
    HttpResponse<byte[]> list =
        NODE.send(NODE.to("/v1/models").header("Authorization", "Bearer " + key).build());
    assertThat(RestFixture.json(list).at("/data").findValuesAsText("id")).containsExactly("chat");
    NODE.policy.delete("Model", "chat");
  }

  @Test
  void looksLikeOllamaToItsClients() throws Exception {
    assertThat(get("/api/version").get("version").asText()).matches("\\d+\\.\\d+\\.\\d+");
    assertThat(new String(NODE.get("/").body(), StandardCharsets.UTF_8))
        .isEqualTo("Ollama is running");
    HttpResponse<byte[]> browser =
        NODE.send(NODE.to("/").header("Accept", "text/html,*/*;q=0.8").build());
    assertThat(new String(browser.body(), StandardCharsets.UTF_8)).contains("<title>Rhizome");
  }

  @Test
  void embedsTextsByAModelOfANode() throws Exception {
    JsonNode answer =
        RestFixture.json(embed("{\"model\":\"minilm\",\"input\":[\"a cat\",\"a kitten\"]}"));
    assertThat(answer.at("/data/1"))
        .hasToString("{\"object\":\"embedding\",\"index\":1,\"embedding\":[1.0,0.5]}");
    assertThat(answer.at("/model").asText()).isEqualTo("minilm");
    assertThat(answer.at("/usage/prompt_tokens").asInt()).isPositive();

    JsonNode packed =
        RestFixture.json(
            embed("{\"model\":\"minilm\",\"input\":\"cat\",\"encoding_format\":\"base64\"}"));
    byte[] vector = Base64.getDecoder().decode(packed.at("/data/0/embedding").asText());
    assertThat(ByteBuffer.wrap(vector).order(ByteOrder.LITTLE_ENDIAN).getFloat(4)).isEqualTo(0.5f);
  }

  @Test
  void embedsForOllamasClientsUnderTheNameOnTheHub() throws Exception {
    byte[] body =
        "{\"model\":\"Xenova/minilm\",\"prompt\":\"a cat\"}".getBytes(StandardCharsets.UTF_8);
    assertThat(RestFixture.json(NODE.post("/api/embeddings", body)).at("/embedding/1").asDouble())
        .isEqualTo(0.5);
    assertThat(get("/v1/models/Xenova/minilm").at("/id").asText()).isEqualTo("minilm");
    assertThat(NODE.get("/v1/models/Xenova/other").statusCode()).isEqualTo(404);
  }

  @Test
  void takesRequestsToRankAtEachPathOfTheirClients() throws Exception {
    for (String path : new String[] {"/v1/rerank", "/v2/rerank", "/rerank"}) {
      byte[] body =
          NODE.post(path, "{\"model\":\"minilm\"}".getBytes(StandardCharsets.UTF_8)).body();
      assertThat(new String(body, StandardCharsets.UTF_8))
          .contains("ranks no texts; ask it at /v1/embeddings");
    }
  }

  @Test
  void saysWhereTheTimeOfAnEmbeddingWent() throws Exception {
    RestFixture.assertTimed(embed("{\"model\":\"minilm\",\"input\":\"a cat\"}"));
  }

  @Test
  void saysWhyTextsCannotBeEmbedded() throws Exception {
    for (String[] bad :
        new String[][] {
          {"{\"model\":\"minilm\"}", "'input'"},
          {"{\"model\":\"minilm\",\"input\":[[1,2]]}", "tokens are not supported"},
          {"{\"model\":\"minilm\",\"input\":\"a\",\"dimensions\":3}", "'dimensions'"},
          {"{\"model\":\"minilm\",\"input\":\"a\",\"encoding_format\":\"hex\"}", "not 'hex'"},
          {"{\"model\":\"echo\",\"input\":\"a\"}", "makes no embeddings"},
        }) {
      HttpResponse<byte[]> refused = embed(bad[0]);
      assertThat(refused.statusCode()).isEqualTo(400);
      assertThat(RestFixture.json(refused).at("/error/message").asText()).contains(bad[1]);
    }
    byte[] chat = "{\"model\":\"echo\"}".getBytes(StandardCharsets.UTF_8);
    assertThat(
            RestFixture.json(NODE.post("/v1/chat/completions", chat)).at("/error/message").asText())
        .contains("/v2/models/echo/infer");
  }

  @Test
  void embedsForTeisClientsByTheOnlyModelThatTheyMayUse() throws Exception {
    String body = "{\"inputs\":[\"a\",\"b\"],\"normalize\":false}";
    assertThat(RestFixture.json(NODE.post("/embed", body.getBytes(StandardCharsets.UTF_8))).path(1))
        .hasToString("[1.0,0.5]");

    String key = NODE.policy.key("echoing", Role.CLIENT);
    NODE.policy.put("Tenant", "echoing", "{\"models\":[\"echo\"]}");
    HttpResponse<byte[]> refused =
        NODE.send(
            NODE.to("/embed")
                .header("Authorization", "Bearer " + key)
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build());
    assertThat(refused.statusCode()).isEqualTo(400);
    assertThat(RestFixture.json(refused).path("error").asText()).contains("?model=NAME");
  }
}
