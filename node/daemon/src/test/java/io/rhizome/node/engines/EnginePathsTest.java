// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EnginePathsTest {
  private static boolean allows(String method, String path) {
    return EnginePaths.allows(new EngineRequest(method, path, Map.of(), new byte[0]));
  }

  @Test
  void allowsInference() {
    assertThat(
            List.of(
                "/v1/messages?beta=true",
                "/api/chat",
                "/v2/models/a/infer",
                "/v2/models/a/versions/2/infer"))
        .allMatch(path -> allows("POST", path));
    assertThat(allows("GET", "/v2/models/a")).isTrue();
  }

  @Test
  void refusesRequestsThatManageTheEngine() {
    assertThat(
            List.of(
                "/api/pull",
                "/v1/../api/pull",
                "/v1/load_lora_adapter",
                "/v2/repository/models/a/unload",
                "/v2/models/a/versions/../infer"))
        .noneMatch(path -> allows("POST", path));
    assertThat(allows("GET", "/v2/models/a/trace/setting")).isFalse();
    assertThat(allows("DELETE", "/v1/models/a")).isFalse();
  }
}
