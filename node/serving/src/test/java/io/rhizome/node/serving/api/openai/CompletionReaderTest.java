// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class CompletionReaderTest {
  private static String read(String data) throws IOException {
    return new CompletionReader().read(("data: " + data + "\n\n").getBytes(UTF_8));
  }

  @Test
  void quotesOnlyTheStartOfALongError() {
    assertThatThrownBy(() -> read("{\"error\":\"" + "x".repeat(9_000) + "\"}"))
        .hasMessage("\"" + "x".repeat(799));
  }

  @Test
  void refusesLongFieldNamesWhichTheParserWouldKeepForLaterEvents() throws IOException {
    String event = "{\"%s\":1,\"choices\":[{\"text\":\"a\"}]}";
    assertThat(read(event.formatted("n".repeat(1_000)))).isEqualTo("a");
    assertThatThrownBy(() -> read(event.formatted("n".repeat(2_000))))
        .hasMessageStartingWith("an event is not JSON: '{\"nnn");
  }
}
