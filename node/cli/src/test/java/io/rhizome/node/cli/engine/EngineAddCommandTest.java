// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.v1.AttachedEngine;
import io.rhizome.v1.AttachedModel;
import org.junit.jupiter.api.Test;

class EngineAddCommandTest {
  private static final String NODE = "n:8001";
  private static final AttachedEngine LOADING =
      AttachedEngine.newBuilder().setUrl("http://a:8080").setProblem("it is loading").build();

  @Test
  void warnsOfTheOptionsThatARepeatedCommandDropped() {
    AttachedEngine earlier = AttachedEngine.newBuilder().addOnly("m1").addPaths("/v1/a").build();

    assertThat(EngineAddCommand.dropped(earlier, earlier)).isEmpty();
    assertThat(EngineAddCommand.dropped(earlier, AttachedEngine.getDefaultInstance()).orElseThrow())
        .endsWith("repeat the command with --only m1 --path /v1/a");
  }

  @Test
  void saysThatAnEngineIsStillLoading() {
    assertThat(EngineAddCommand.describe(LOADING, NODE))
        .isEqualTo("attached http://a:8080 to n:8001: it is loading");
  }

  @Test
  void namesTheModelsOfAnEngine() {
    AttachedEngine ready =
        LOADING.toBuilder()
            .clearProblem()
            .setKind("Ollama")
            .addModels(AttachedModel.newBuilder().setName("qwen"))
            .addModels(AttachedModel.newBuilder().setName("gemma"))
            .build();

    assertThat(EngineAddCommand.describe(ready, NODE))
        .isEqualTo("attached http://a:8080 (Ollama) to n:8001: qwen, gemma");
  }
}
