// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ModelNamingTest {
  private static final String ALLOWED = "[A-Za-z0-9][A-Za-z0-9._-]{0,63}";

  @ParameterizedTest
  @CsvSource({
    "llama3.2:3b, llama3.2-3b",
    "llama3.2:latest, llama3.2",
    "llama3.2, llama3.2",
    "Qwen/Qwen3-8B, Qwen-Qwen3-8B",
    "hf.co/bartowski/Llama-3.2-3B-GGUF:Q4_K_M, hf.co-bartowski-Llama-3.2-3B-GGUF-Q4_K_M",
    "/models/tiny.gguf, tiny.gguf",
    "/tiny.gguf, tiny.gguf",
    "../models/tiny.gguf, tiny.gguf",
    "C:\\models\\tiny.gguf, tiny.gguf",
    "text-embedding-nomic-embed-text-v1.5, text-embedding-nomic-embed-text-v1.5",
    "_draft model, draft-model",
  })
  void mapsTheNamesThatEnginesGive(String own, String mesh) {
    assertThat(ModelNaming.meshName(own)).isEqualTo(mesh);
  }

  @Test
  void keepsLongAndForeignNamesApart() {
    String longName = "organisation/" + "x".repeat(80);
    assertThat(ModelNaming.meshName(longName + "a"))
        .matches(ALLOWED)
        .startsWith("organisation-xxx")
        .isNotEqualTo(ModelNaming.meshName(longName + "b"));
    assertThat(ModelNaming.meshName("模型:7b"))
        .matches(ALLOWED)
        .isNotEqualTo(ModelNaming.meshName("小模型:7b"));
    assertThat(ModelNaming.meshName("")).matches(ALLOWED);
  }

  @Test
  void meshNamesAreValidAndTheMappingIsIdempotent() {
    Random random = new Random(7);
    String letters = "aZ0._-:/\\ @~é模";
    for (int i = 0; i < 20_000; i++) {
      StringBuilder own = new StringBuilder();
      for (int left = random.nextInt(random.nextBoolean() ? 8 : 90); left > 0; left--) {
        own.append(letters.charAt(random.nextInt(letters.length())));
      }
      String mesh = ModelNaming.meshName(own.toString());
      assertThat(mesh).as("of '%s'", own).matches(ALLOWED);
      assertThat(ModelNaming.meshName(mesh)).isEqualTo(mesh);
    }
  }
}
