// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.ollama;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.keys.NodeRights;
import java.util.List;
import org.junit.jupiter.api.Test;

class OllamaModelsTest {
  private static boolean mayStop(String tenant, String model) {
    return OllamaModels.mayStop(
        new NodeRights(NodeRights.Vote.NO, List.of(tenant), List.of(model)), "m");
  }

  @Test
  void aPeerStopsOnlyWhatOneOfItsClientsCouldStop() {
    assertThat(mayStop("*", "*")).isTrue();
    assertThat(mayStop("default", "m")).isTrue();
    assertThat(mayStop(NodeRights.NO_TENANT, "m")).isTrue();
    assertThat(mayStop("bridge", "m")).isFalse();
    assertThat(mayStop("*", "other")).isFalse();
  }
}
