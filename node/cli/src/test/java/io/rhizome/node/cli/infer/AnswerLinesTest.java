// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.infer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.rhizome.node.cli.output.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class AnswerLinesTest {
  @Test
  void eachRowOfClassesIsALineWithTheNameOfItsInput() throws Exception {
    assertThat(classes("[2,2]", "[\"0.9:7:cat\",\"0.1:1\",\"0.8:1\",\"0.2:7:cat\"]"))
        .containsExactly("a.png: cat (0.900), 1 (0.100)", "b.png: 1 (0.800), cat (0.200)");
  }

  @Test
  void rowsWithoutClassesHaveNoLines() {
    assertTimeoutPreemptively(
        Duration.ofMinutes(2), () -> assertThat(classes("[1,0]", "[]")).isEmpty());
  }

  private static List<String> classes(String shape, String data) throws IOException {
    String response =
        "{\"outputs\":[{\"name\":\"classification\",\"shape\":%s,\"data\":%s}]}"
            .formatted(shape, data);
    return new AnswerLines(Json.MAPPER.readTree(response), List.of("a.png", "b.png")).lines();
  }
}
