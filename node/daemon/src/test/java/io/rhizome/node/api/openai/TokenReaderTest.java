// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.openai;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TokenReaderTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"cache_read_input_tokens\":33,\"input_tokens\":1,\"output_tokens\":3}",
        "{\"completion_tokens\":3,\"prompt_tokens\":34,\"prompt_tokens_details\":{\"cached_tokens\":33}}"
      })
  void countsCachedTokensAsInputInEachApi(String usage) {
    TokenReader reader = new TokenReader();

    for (byte next : usage.getBytes(StandardCharsets.UTF_8)) {
      reader.read(new byte[] {next});
    }

    assertThat(reader.input()).isEqualTo(34);
    assertThat(reader.output()).isEqualTo(3);
  }
}
