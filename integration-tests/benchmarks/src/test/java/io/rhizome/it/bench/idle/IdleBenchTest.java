// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.Scale;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class IdleBenchTest {
  @Test
  void takesEachClosingFigureFromItsRowAndTheWorseOfJobAndStreams() {
    Findings findings = new Findings();
    findings.add(
        "footprint",
        Map.of("rss_ratio", 0.4, "cpu_ratio", 0.1, "wakes_per_s", 12.0, "threads", 21.0));
    findings.add("job", Map.of("rss_ratio", 1.3, "wakes_ratio", 1.0));
    findings.add("streams", Map.of("rss_ratio", 1.1, "wakes_ratio", 1.4));

    findings.add("command", Map.of("ratio", 0.3));
    findings.add("start", Map.of("ratio", 0.6));

    assertThat(new IdleBench(new Scale(false, 1)).closingFigures(findings))
        .map(figure -> figure.name() + "=" + figure.text() + ", " + figure.thresholdText())
        .containsExactly(
            "rss_ratio=0.400, at most 1.100",
            "cpu_ratio=0.100, at most 1.100",
            "wakes_per_s=12.0, reported",
            "threads=21, reported",
            "after_rss_ratio=1.300, at most 1.200",
            "after_wakes_ratio=1.400, reported",
            "command_ratio=0.300, at most 1.100",
            "start_ratio=0.600, at most 1.100");
  }

  @Test
  void countsTheWakeUpsOfThreadsThatBeginOrEndDuringAWatch() {
    WakeUps wakeUps = new WakeUps(Map.of(1L, 1000L, 2L, 500L));

    wakeUps.add(Map.of(1L, 1001L, 2L, 510L, 3L, 100L));
    wakeUps.add(Map.of(1L, 1002L));

    assertThat(wakeUps.total()).isEqualTo(2 + 10 + 100);
  }

  @Test
  void countsANewThreadWithAnOldIdFromZero() {
    WakeUps wakeUps = new WakeUps(Map.of(1L, 1000L));

    wakeUps.add(Map.of(1L, 3L));

    assertThat(wakeUps.total()).isEqualTo(3);
  }

  @Test
  void takesEachFigureFromTheNodeWhereItIsWorst() {
    List<Footprint> nodes = List.of(new Footprint(100, 2, 30, 4), new Footprint(200, 1, 20, 5));

    assertThat(Footprint.worst(nodes)).isEqualTo(new Footprint(200, 2, 30, 5));
  }
}
