// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.mesh.members.EngineResidency;
import java.util.List;
import org.junit.jupiter.api.Test;

class ModelEntryTest {
  private static final Residency HELD =
      EngineResidency.of("smol-135m", "", "http://gpu", EngineModel.named("smol:135m"));
  private static final EngineModelInfo OF_OLLAMA =
      EngineModelInfo.newBuilder()
          .setModel("smol-135m")
          .setOwnName("smol:135m")
          .setContextTokens(512)
          .addCapabilities("tools")
          .setListed("{\"created\":7}")
          .setTag("{\"name\":\"smol:135m\",\"size\":145,\"digest\":\"b0cf\"}")
          .build();

  private static ModelEntry entry(
      String name, List<String> aliases, Residency held, EngineModelInfo info) {
    return new ModelEntry(name, aliases, held, info, ModelTraits.of(info), List.of());
  }

  @Test
  void showsTheEnginesNameAndDetails() {
    ModelEntry entry = entry("smol-135m", List.of("smol:135m"), HELD, OF_OLLAMA);

    assertThat(entry.tag())
        .hasToString(
            "{\"name\":\"smol:135m\",\"size\":145,\"digest\":\"b0cf\",\"model\":\"smol:135m\"}");
    assertThat(entry.openAi("smol-135m").toString())
        .contains("\"created\":7", "\"context_length\":512", "\"capabilities\":[\"tools\"]");
    assertThat(entry.isLoaded()).isFalse();
  }

  @Test
  void showsARenamedModelUnderItsNewName() {
    ModelEntry entry = entry("chat", List.of("smol:135m"), HELD, OF_OLLAMA);

    assertThat(entry.tag().path("model").asText()).isEqualTo("chat");
  }

  @Test
  void listsTheModelOfAnOlderNodeWithWhatGossipSays() {
    ModelEntry entry =
        entry("smol-135m", List.of("smol:135m"), HELD, EngineModelInfo.getDefaultInstance());

    assertThat(entry.isLoaded()).isTrue();
    assertThat(entry.running().path("model").asText()).isEqualTo("smol:135m");
    assertThat(entry.tag().path("digest").asText()).matches("[0-9a-f]{64}");
  }
}
