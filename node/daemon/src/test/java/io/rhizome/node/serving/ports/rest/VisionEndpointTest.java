// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static io.rhizome.node.Patience.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.policy.access.Role;
import io.rhizome.store.Datatype;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Forms as recorders of cameras send them. The model gives back what it gets. */
class VisionEndpointTest {
  private static final String THINGS =
      "[{\"label\":\"cat\",\"score\":0.98,\"box\":{\"xmin\":1,\"ymin\":2,\"xmax\":30,\"ymax\":40}},"
          + "{\"label\":\"dog\",\"score\":0.35,\"box\":{\"xmin\":1,\"ymin\":2,\"xmax\":3,\"ymax\":4}}]";

  @AutoClose private static final RestFixture node = new RestFixture();

  @BeforeEach
  void answerWell() {
    node.executor.answerWell();
    node.executor.answers = Datatype.BYTES;
  }

  @Test
  void answersAsDeepStackDoes() throws Exception {
    HttpResponse<byte[]> answer = post("/v1/vision/custom/eye", "image", THINGS);
    RestFixture.assertTimed(answer);

    assertThat(answer.statusCode()).isEqualTo(200);
    assertThat(new String(answer.body(), UTF_8))
        .isEqualTo(
            "{\"success\":true,\"predictions\":[{\"label\":\"cat\",\"confidence\":0.98,"
                + "\"x_min\":1,\"y_min\":2,\"x_max\":30,\"y_max\":40}],\"duration\":0}");
  }

  @Test
  void minConfidenceAdmitsLessCertainDetections() throws Exception {
    JsonNode answer =
        RestFixture.json(
            post("/v1/vision/custom/eye", "image", THINGS, "min_confidence", "0.3", "api_key", ""));

    assertThat(answer.path("predictions")).hasSize(2);
  }

  @Test
  void returnsNoMoreDetectionsThanFrigateHasRoomFor() throws Exception {
    String crowd = Collections.nCopies(21, "{\"score\":0.9,\"box\":{}}").toString();

    JsonNode answer = RestFixture.json(post("/v1/vision/custom/eye", "image", crowd));

    assertThat(answer.path("predictions")).hasSize(20);
    assertThat(answer.path("truncated").asBoolean()).isTrue();

    JsonNode all =
        RestFixture.json(post("/v1/vision/custom/eye", "image", crowd, "min_confidence", "0.4"));
    assertThat(all.path("predictions")).hasSize(21);
    assertThat(all.has("truncated")).isFalse();
  }

  @Test
  void reportsErrorsInDeepStacksFormat() throws Exception {
    assertRefused(post("/v1/vision/detection", "image", THINGS), 404, "detection");
    assertRefused(post("/v1/vision/custom/eye", "picture", THINGS), 400, "'image'");
    assertRefused(post("/v1/vision/custom/eye", "image", "no JSON"), 400, "object-detection");
    assertRefused(
        post("/v1/vision/custom/eye", "image", THINGS, "min_confidence", "sure"), 400, "'sure'");
    assertRefused(
        post("/v1/vision/custom/eye", "image", THINGS, "min_confidence", "60"), 400, "0 to 1");
    byte[] tooLarge = new byte[RestFixture.MAX_BYTES + 1];
    assertRefused(node.post("/v1/vision/custom/eye", tooLarge), 413, "request.maxBytes");
    assertRefused(
        post("/v1/vision/custom/eye", "image", THINGS, "api_key", "rzk_wrong"), 401, "key");
  }

  @Test
  void rejectsAModelThatIsNotAnObjectDetector() throws Exception {
    String tooLong = "[" + "\"\",".repeat(60_000) + "0]";
    for (String answer : List.of("0.5", tooLong)) {
      assertRefused(post("/v1/vision/custom/eye", "image", answer), 400, "object-detection");
    }
    await().until(() -> node.memory.held() == 0);
  }

  @Test
  void rejectsANonFormBodyAndReleasesItsMemory() throws Exception {
    assertRefused(node.post("/v1/vision/custom/eye", new byte[1_000]), 400, "form");
    await().until(() -> node.memory.held() == 0);
  }

  @Test
  void rejectsAFormOfTooManyParts() throws Exception {
    String[] fields = Collections.nCopies(2 * 65, "x").toArray(String[]::new);

    assertRefused(post("/v1/vision/custom/eye", fields), 400, "more than 64 parts");
  }

  @Test
  void takesTheKeyFromTheFormBeforeOrAfterTheImage() throws Exception {
    String key = node.policy.key("acme", Role.CLIENT);
    String path = "/v1/vision/custom/eye";
    String image = THINGS + " ".repeat(100_000);
    node.policy.put("Mesh", "mesh", "{\"clients\":\"keys\"}");
    try {
      assertThat(post(path, "api_key", key, "image", image).statusCode()).isEqualTo(200);
      assertThat(post(path, "image", image, "api_key", key).statusCode()).isEqualTo(200);
      assertRefused(post(path, "api_key", key + "x", "image", image), 401, "key");
      assertRefused(post(path, "image", image), 401, "needs an API key");
    } finally {
      node.policy.delete("Mesh", "mesh");
    }
    await().until(() -> node.memory.held() == 0);
  }

  private static void assertRefused(HttpResponse<byte[]> answer, int status, String word)
      throws IOException {
    assertThat(answer.statusCode()).isEqualTo(status);
    JsonNode body = RestFixture.json(answer);
    assertThat(body.path("success").asBoolean(true)).isFalse();
    assertThat(body.path("error").asText()).contains(word);
  }

  private static HttpResponse<byte[]> post(String path, String... fields) throws Exception {
    StringBuilder form = new StringBuilder();
    for (int i = 0; i < fields.length; i += 2) {
      form.append("--limit\r\nContent-Disposition: form-data; name=\"%s\"".formatted(fields[i]))
          .append(i == 0 ? "; filename=\"photo.jpg\"" : "")
          .append("\r\n\r\n%s\r\n".formatted(fields[i + 1]));
    }
    byte[] body = form.append("--limit--\r\n").toString().getBytes(UTF_8);
    return node.post(path, body, "Content-Type", "multipart/form-data; boundary=limit");
  }
}
