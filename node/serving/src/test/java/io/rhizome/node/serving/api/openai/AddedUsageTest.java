// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** The events are shortened from recordings of Ollama 0.24.0 and llama.cpp build 9222. */
class AddedUsageTest {
  @Test
  void movesTheTimingsOfLlamaCppBackToTheLastChoice() {
    String kept =
        AddedUsage.remove(
            List.of(
                "data: {\"choices\":[{}]}\n\n",
                "data: {\"choices\":[],\"usage\":{},\"timings\":{\"cache_n\":30}}\n\n",
                "data: [DONE]\n\n"));

    assertThat(kept)
        .isEqualTo("data: {\"choices\":[{}],\"timings\":{\"cache_n\":30}}\n\ndata: [DONE]\n\n");
  }

  @Test
  void looksOnlyAtEventsWhoseUsageIsNotNull() {
    String token = "data: {\"choices\":[{}],\"usage\":null}\n\n";

    assertThat(AddedUsage.mayBeIn(token + token)).isFalse();
    assertThat(AddedUsage.mayBeIn(token + "data: {\"usage\": {}}\n\n")).isTrue();
  }

  @Test
  void removesTheEmptyUsageThatOllamaAddsToEachEvent() {
    String usage = "\"usage\":{\"prompt_tokens\":0,\"completion_tokens\":0,\"total_tokens\":0}";

    assertThat(AddedUsage.remove(List.of("data: {\"choices\":[{}]," + usage + "}\n\n")))
        .isEqualTo("data: {\"choices\":[{}]}\n\n");
  }
}
