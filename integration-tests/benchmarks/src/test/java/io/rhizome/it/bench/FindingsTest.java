// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class FindingsTest {
  private final Findings findings = new Findings();

  @BeforeEach
  void twoRowsRan() {
    findings.add("kill", Map.of("gap_ms", 40.0, "lost", 1.0));
    findings.add("hang", Map.of("gap_ms", 60.0, "lost", 2.0, "resume_s", 3.0));
  }

  @Test
  void comparesTheWorstReadingWithTheThreshold() {
    assertThat(findings.atMost("gap", 50, "kill.gap_ms", "hang.gap_ms").value()).isEqualTo(60);
    assertThat(findings.atLeast("gap", 50, "kill.gap_ms", "hang.gap_ms").value()).isEqualTo(40);
  }

  @Test
  void aFigureWithoutAGateFailsOnlyIfItsRowWasAborted() {
    Figure behind =
        findings.highest("gap", "kill.gap_ms", "hang.gap_ms").against("A", Figure.Better.LOWER);

    assertThat(behind.value()).isEqualTo(60);
    assertThat(behind.passes()).isTrue();
    assertThat(findings.lowest("gap", "kill.gap_ms", "hang.gap_ms").value()).isEqualTo(40);
    assertThat(findings.lowest("gap", "kill.gap_ms", "relay.gap_ms").passes()).isFalse();
  }

  @Test
  void sumsCountsThatMustBeZero() {
    assertThat(findings.none("lost", "kill.lost", "hang.lost").text()).isEqualTo("3");
  }

  @Test
  void aUniqueReadingNeedsNoRowPrefix() {
    assertThat(findings.reported("resume", "resume_s").value()).isEqualTo(3);
  }

  @Test
  void aSkippedRowIsLeftOut() {
    findings.skip("relay", "there is no tc");

    assertThat(findings.none("lost", "kill.lost", "relay.lost").text()).isEqualTo("1");
    Figure relay = findings.atMost("gap_relay_ms", 500, "relay.gap_ms");
    assertThat(relay.text()).isEqualTo("skipped");
    assertThat(relay.thresholdText()).isEqualTo("at most 500.0");
    assertThat(relay.passes()).isTrue();
  }

  @Test
  void anAbortedRowMissesItsThresholds() {
    Figure broken = findings.none("lost", "kill.lost", "relay.lost");

    assertThat(broken.text()).isEqualTo("NaN");
    assertThat(broken.passes()).isFalse();
  }

  @Test
  void theClosingLineListsSkippedRowsWithReasons() {
    findings.skip("relay", "there is no tc");
    findings.skip("soak", "only in a full run");
    findings.skip("lossy", "there is no tc");
    List<Figure> closing = List.of(findings.atMost("gap_relay_ms", 500, "relay.gap_ms"));
    Result result =
        new Result(
            "faults", List.of(), true, 1, closing, List.of(), findings.rows(), findings.skipped());

    assertThat(result.closingLine())
        .isEqualTo(
            "faults gap_relay_ms=skipped (skipped relay, lossy: there is no tc)"
                + " (skipped soak: only in a full run)");
    assertThat(result.passes()).isTrue();
  }

  @Test
  void comparesEachReadingWithItsCounterpartAndTakesTheHighestRatio() {
    Findings study = new Findings();
    study.add(
        "line",
        Map.of(
            "a: p50",
            1.0,
            "b: p50",
            2.0,
            "a: p99",
            6.0,
            "b: p99",
            4.0,
            "a: p99_half",
            9.0,
            "b: p99_half",
            1.0));
    study.skip("other", "no file");

    assertThat(study.highestRatio("x", "line", "a:", "b:").text()).isEqualTo("1.500");
    assertThat(study.highestRatio("x", "other", "a:", "b:").text()).isEqualTo("skipped");
    assertThat(study.highestRatio("x", "aborted", "a:", "b:").text()).isEqualTo("NaN");
  }
}
