// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.Scale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class JobsBenchTest {
  private final JobsBench bench = new JobsBench(new Scale(true, 1));
  private final Findings findings = new Findings();

  private Figure figure(String name) {
    return Stream.concat(
            bench.closingFigures(findings).stream(), bench.furtherFigures(findings).stream())
        .filter(figure -> figure.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void sumsLostItemsOverAllRows() {
    bench.rows().forEach(row -> findings.add(row, Map.of("lost", 1.0, "duplicates", 2.0)));

    assertThat(figure("lost").value()).isEqualTo(5);
    assertThat(figure("duplicates").value()).isEqualTo(10);
    assertThat(figure("partition_dup").value()).isEqualTo(2);
  }

  @Test
  void resultsAreCountedAgainstTheItems() {
    findings.add("kill", Map.of("results", 20_000.0));

    assertThat(figure("results").text()).isEqualTo("20000");
    assertThat(figure("results").thresholdText()).isEqualTo("at least 20000");
  }

  @Test
  void theThresholdOfTheReadyDelayFollowsTheMachinesStartTime() {
    findings.add("idle", Map.of("ready_delay_s", 0.5, "ready_without_s", 5.0));

    assertThat(figure("ready_delay_s").value()).isEqualTo(0.5);
    assertThat(figure("ready_delay_s").atMost()).isEqualTo(1);
  }

  @Test
  void aSkippedReadyDelayKeepsANumericThreshold() {
    findings.skip("idle", "a reason");

    assertThat(figure("ready_delay_s").text()).isEqualTo("skipped");
    assertThat(figure("ready_delay_s").atMost()).isZero();
  }

  @Test
  void methodTextHasNoUnfilledPlaceholders() {
    assertThat(bench.method()).hasSizeGreaterThan(2 * bench.rows().size());
    assertThat(new JobsBench(new Scale(false, 1)).method()).noneMatch(line -> line.contains("%d"));
  }
}
