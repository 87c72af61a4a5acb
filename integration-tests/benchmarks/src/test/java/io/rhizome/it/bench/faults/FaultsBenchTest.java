// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.Scale;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class FaultsBenchTest {
  private final FaultsBench bench = new FaultsBench(new Scale(false, 1));

  private String figure(String reading, String name) {
    Findings findings = new Findings();
    for (String row : bench.rows()) {
      Map<String, Double> readings = new TreeMap<>();
      List.of("failed", "rejected", "endless").forEach(one -> readings.put(one, 0.0));
      readings.put(reading, 1.0);
      findings.add(row, readings);
    }
    return bench.closingFigures(findings).stream()
        .filter(figure -> figure.name().equals(name))
        .map(Figure::text)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void countsFailuresOfRowsThatAllowNone() {
    assertThat(figure("failed", "failed")).isEqualTo("10");
    assertThat(figure("rejected", "failed")).as("not the crowd's").isEqualTo("8");
    assertThat(figure("endless", "endless")).as("unless the client ends them").isEqualTo("14");
  }

  @Test
  void aRunWithoutReadingsMissesEveryThreshold() {
    assertThat(bench.closingFigures(new Findings())).extracting(Figure::text).containsOnly("NaN");
  }
}
