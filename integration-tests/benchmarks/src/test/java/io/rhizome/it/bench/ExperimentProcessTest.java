// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ExperimentProcessTest {
  private static final List<String> OPTIONS = List.of("-XX:TieredStopAtLevel=1");

  @Test
  void recoversFromAFailureAndRepeatsReadingsInAReusedJvm() throws IOException {
    try (ExperimentProcess process =
        new ExperimentProcess("gossip", new Scale(true, 1), OPTIONS, false)) {
      assertThat(process.run("no-such-experiment")).isEmpty();
      Map<String, Double> first = process.run("vivaldi");

      assertThat(first).containsKey("vivaldi_p50");
      assertThat(process.run("vivaldi")).isEqualTo(first);
    }
  }
}
