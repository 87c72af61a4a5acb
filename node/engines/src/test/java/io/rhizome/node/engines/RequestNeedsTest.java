// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.mesh.members.EngineModel;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class RequestNeedsTest {
  private static final EngineModel SMALL = new EngineModel("small", true, 100, false, false, 0);

  private static String denialReason(String body) {
    return RequestNeeds.of(body.getBytes(StandardCharsets.UTF_8)).denialReason(SMALL);
  }

  private static String chat(String content) {
    return "{\"model\":\"small\",\"messages\":[{\"role\":\"user\",\"content\":" + content + "}]}";
  }

  @Test
  void letsAShortPromptPass() {
    assertThat(denialReason(chat("\"hello\""))).isEmpty();
    assertThat(denialReason("{\"model\":\"small\",\"tools\":[],\"prompt\":\"hello\"}")).isEmpty();
    assertThat(denialReason("no JSON")).isEmpty();
  }

  @Test
  void refusesAPromptThatCannotFit() {
    String text = "word ".repeat(200);
    assertThat(denialReason(chat("\"" + text + "\"")))
        .isEqualTo("its context has 100 tokens, and the prompt about 168");
    assertThat(denialReason("{\"options\":{\"num_ctx\":4096},\"prompt\":\"" + text + "\"}"))
        .isEmpty();
  }

  @Test
  void countsCharactersWhateverTheirEncoding() {
    String text = "a\\n\\\"\\u00e9é語".repeat(200);

    assertThat(denialReason("{\"prompt\":\"" + text + "\"}")).endsWith("the prompt about 200");
  }

  @Test
  void refusesImagesAndDoesNotCountTheirData() {
    String data = "data:image/png;base64," + "A".repeat(10_000);
    assertThat(
            denialReason(
                chat("[{\"type\":\"image_url\",\"image_url\":{\"url\":\"" + data + "\"}}]")))
        .isEqualTo("it takes no images");
    assertThat(denialReason("{\"prompt\":\"what?\",\"images\":[\"" + "A".repeat(10_000) + "\"]}"))
        .isEqualTo("it takes no images");
    assertThat(denialReason(chat("\"an image_url\""))).isEmpty();
  }

  @Test
  void refusesTools() {
    assertThat(denialReason("{\"tools\":[{\"type\":\"function\"}]}"))
        .isEqualTo("it cannot use tools");
  }

  @Test
  void findsImagesAndToolsOnlyWhereTheApisHaveThem() {
    assertThat(denialReason("{\"messages\":[{\"images\":[]},{\"images\":null}]}")).isEmpty();
    assertThat(denialReason("{\"format\":{\"images\":{\"type\":\"image\"},\"tools\":[\"saw\"]}}"))
        .isEmpty();
  }

  @Test
  void inspectsABoundedNumberOfValuesBelowALongName() {
    String body = "{\"" + "n".repeat(1_000) + "\":[" + "\"a word\",".repeat(10_000) + "0]}";

    assertThat(RequestNeeds.of(body.getBytes(StandardCharsets.UTF_8)).tokens())
        .isBetween(1_000L, 1_100L);
  }

  @Test
  void measuresEachTextOfABatchByItself() {
    String text = "\"" + "word ".repeat(100) + "\"";
    assertThat(denialReason("{\"input\":[" + text + "," + text + "," + text + "]}")).isEmpty();
    assertThat(denialReason("{\"input\":[\"" + "word ".repeat(200) + "\"]}"))
        .contains("100 tokens");
  }
}
