// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hotpath;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.hotpath.HotPath.Cost;
import io.rhizome.it.bench.hotpath.HotPath.Turn;
import io.rhizome.it.bench.hotpath.RegressionBench.Ratios;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class RegressionBenchTest {
  private final AtomicInteger turns = new AtomicInteger();

  /** Returns a turn on a machine that gets 2% slower with each turn, and stalls in two of them. */
  private Turn onNoisyMachine(double cost) {
    return () -> {
      int turn = turns.getAndIncrement();
      double slowdown = Math.pow(1.02, turn) * (turn == 0 || turn == 4 ? 5 : 1);
      return new Cost(cost * slowdown, cost * slowdown);
    };
  }

  private static Figure hopAfter(Ratios... attempts) throws Exception {
    Iterator<Ratios> next = List.of(attempts).iterator();
    Findings findings = new Findings();
    findings.add("hop", RegressionBench.bestOf(3, next::next).values());
    return new RegressionBench(new Scale(false, 1)).closingFigures(findings).get(0);
  }

  @Test
  void driftAndStallsNeitherFakeNorHideARegression() throws Exception {
    assertThat(RegressionBench.compare(11, onNoisyMachine(1), onNoisyMachine(1)).worse())
        .isCloseTo(1, within(0.03));
    turns.set(0);
    assertThat(RegressionBench.compare(11, onNoisyMachine(1.15), onNoisyMachine(1)).worse())
        .isCloseTo(1.15, within(0.03));
  }

  @Test
  void aMissThatNewProcessesDoNotRepeatPasses() throws Exception {
    assertThat(hopAfter(new Ratios(1.3, 1), new Ratios(1, 1.05)).passes()).isTrue();
  }

  @Test
  void threeMissesInTimeOrInCpuTimeFail() throws Exception {
    Figure hop = hopAfter(new Ratios(1, 1.2), new Ratios(1.12, 1), new Ratios(1, 1.15));

    assertThat(hop.text()).isEqualTo("1.120");
    assertThat(hop.passes()).isFalse();
  }
}
