// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EngineRequestTest {
  private static EngineRequest request(String path, String body) {
    return new EngineRequest("POST", path, Map.of(), body.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void namesTheModelInTheBody() throws Exception {
    EngineRequest named =
        request("/v1/completions", "{\"model\":\"llama3.2-3b\",\"n\":1}").withModel("llama3.2:3b");

    assertThat(named.path()).isEqualTo("/v1/completions");
    assertThat(named.body()).asString().isEqualTo("{\"model\":\"llama3.2:3b\",\"n\":1}");
  }

  @Test
  void namesTheModelInThePathOfTheOpenInferenceProtocol() throws Exception {
    EngineRequest named = request("/v2/models/a-b/versions/1/infer?x", "raw").withModel("a/b c");

    assertThat(named.path()).isEqualTo("/v2/models/a%2Fb%20c/versions/1/infer?x");
    assertThat(named.body()).asString().isEqualTo("raw");
  }
}
