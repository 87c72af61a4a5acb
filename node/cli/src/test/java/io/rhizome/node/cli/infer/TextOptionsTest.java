// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.infer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class TextOptionsTest {
  @Test
  void refusesBytesThatAreNotUtf8() {
    String broken = new String(new byte[] {'a', (byte) 0xf0, (byte) 0x9f, ' ', 'b'}, UTF_8);
    for (String option : List.of("--text", "--question", "--query")) {
      assertThatThrownBy(() -> request(option, "a", option, broken))
          .hasMessageContainingAll("text 1 of " + option, "not UTF-8");
    }
  }

  @Test
  void takesWholeCharacters() {
    assertThat(request("--query", "\ud83d\ude00", "--text", "\u00e4").getInputsCount())
        .isEqualTo(2);
  }

  private static ModelInferRequest.Builder request(String... arguments) {
    return CommandLine.populateCommand(new TextOptions(), arguments)
        .request(ModelMetadataResponse.getDefaultInstance());
  }
}
