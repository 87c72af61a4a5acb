// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wan;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

final class WanBenchTest {
  private final WanBench bench = new WanBench(new Scale(false, 1));
  private final Findings findings = new Findings();

  private String closingLine() {
    return bench.closingFigures(findings).stream()
        .map(figure -> figure.name() + "=" + figure.text())
        .collect(Collectors.joining(" "));
  }

  @Test
  void takesEachClosingFigureFromItsRow() {
    findings.add("nat", Map.of("failed", 1.0, "p50_ratio", 1.1));
    findings.add("thin", Map.of("failed", 9.0, "deaths", 2.0, "fetch_ratio", 1.2));
    findings.add("idle", Map.of("gb_month", 0.5, "outage_seen_s", 60.0));
    findings.add("voters", Map.of("writable", 1.0));
    findings.add("connect", Map.of("failed", 3.0));

    assertThat(closingLine())
        .isEqualTo(
            "nat_failed=1 nat_p50_ratio=1.100 thin_deaths=2 thin_fetch_ratio=1.200"
                + " idle_gb_month=0.500 outage_seen_s=60.0 writable=true connect_failed=3");
  }

  @Test
  void abortedRowsMissEveryThreshold() {
    assertThat(bench.closingFigures(findings))
        .extracting(Figure::text)
        .containsOnly("NaN", "false");
  }

  @Test
  void skippedRowsGiveNoVerdict() {
    bench.rows().forEach(row -> findings.skip(row, "no root"));

    assertThat(bench.closingFigures(findings)).extracting(Figure::text).containsOnly("skipped");
  }

  @Test
  void theLoadCountsEachRequestOnceAndDoesNotRetry() throws InterruptedException {
    AtomicInteger calls = new AtomicInteger();
    Callable<String> client =
        () -> {
          if (calls.incrementAndGet() == 2) {
            throw new IOException("refused");
          }
          return calls.get() < 4 ? "far" : "near";
        };
    List<String> errors = new ArrayList<>();
    WanLoad load = new WanLoad(List.of(client), Duration.ZERO, 5, errors::add);

    Readings readings = load.finish();

    assertThat(calls).hasValue(5);
    assertThat(readings.values()).containsEntry("requests", 5.0).containsEntry("failed", 1.0);
    assertThat(errors).singleElement().asString().contains("refused");
    assertThat(load.lastServedBy(Set.of("near"), 2)).isTrue();
    assertThat(load.lastServedBy(Set.of("near"), 3)).isFalse();
  }
}
