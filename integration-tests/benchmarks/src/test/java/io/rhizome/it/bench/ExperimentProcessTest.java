// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ExperimentProcessTest {
  private static final List<String> OPTIONS = List.of("-XX:TieredStopAtLevel=1");

  private static Map<String, Double> run(String name) throws Exception {
    return ExperimentProcess.run("gossip", name, new Scale(true, 1), OPTIONS, false);
  }

  @Test
  void returnsTheReadingsOfAnExperiment() throws Exception {
    assertThat(run("vivaldi")).containsKey("vivaldi_p50");
  }

  @Test
  void aFailedExperimentHasNoReadings() throws Exception {
    assertThat(run("no-such-experiment")).isEmpty();
  }
}
