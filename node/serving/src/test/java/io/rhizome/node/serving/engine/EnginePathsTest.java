// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EnginePathsTest {
  private static boolean allows(String method, String path) {
    return EnginePaths.allows(
        new EngineRequest(method, path, Map.of(), new byte[0]), List.of("/v1/tools/*/run"));
  }

  @Test
  void allowsInference() {
    assertThat(
            List.of(
                "/v1/messages?beta=true",
                "/v1/chat/completions?api-version=2024-10-21&include%5B%5D=a%20b",
                "/v1/responses",
                "/v1/rerank",
                "/v1/score",
                "/v1/audio/speech",
                "/v1/internal/token-count",
                "/v1/token/encode",
                "/v1/text-to-speech/amy",
                "/v1/tools/a/run",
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
                "/v1/backend/shutdown",
                "/v1/internal/model/unload",
                "/v1/internal/stop-generation",
                "/v1/model/load",
                "/v1/download",
                "/v1/template/switch",
                "/v1/face/forget",
                "/v2/repository/models/a/unload",
                "/v2/models/a/versions/../infer"))
        .noneMatch(path -> allows("POST", path));
    assertThat(allows("GET", "/v2/models/a/trace/setting")).isFalse();
    assertThat(allows("DELETE", "/v1/models/a")).isFalse();
  }

  @Test
  void refusesPathsThatAnEngineCouldReadAsOthers() {
    assertThat(
            List.of(
                "/v1/completions/../download",
                "/v1/text-to-speech/..",
                "/v1/text-to-speech/%2e%2e%2fdownload",
                "/v1/tools/a/b/run",
                "/v1/tools//run",
                "//v1/completions",
                "/v1/Completions",
                "/v1/completions;x",
                "/v1/completions#x",
                "/v1/completions\n",
                "/v1/download?/v1/completions",
                "/v1/completions?a HTTP/1.1",
                "/v1/completions?model=other",
                "/v1/completions?a=1&%6dodel=other",
                "/v1/completions?_method=DELETE"))
        .noneMatch(path -> allows("POST", path));
  }
}
