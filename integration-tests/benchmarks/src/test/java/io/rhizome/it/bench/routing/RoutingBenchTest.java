// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.RowBenchmark;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.gossip.GossipBench;
import io.rhizome.simulator.routing.RoutingPolicy;
import io.rhizome.simulator.routing.Trial;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RoutingBenchTest {
  private static final Scale FULL = new Scale(false, 1);

  @Test
  void theWorseOfBothLoadsCountsAgainstTheOmniscient() {
    Findings findings = new Findings();
    findings.add("disturbed_70", Map.of("omniscient_ratio_70", 1.2));
    findings.add("disturbed_90", Map.of("omniscient_ratio_90", 1.1));

    assertThat(new RoutingBench(FULL).closingFigures(findings).get(1).value()).isEqualTo(1.2);
  }

  @Test
  void theLiveLoadTellsAGoodRouterFromABadOne() {
    Trial trial = LivePlan.of(FULL).trial(90, new LivePlan.Overhead(0, 5_000_000, 0));
    double good = trial.run(91, RoutingPolicy.of("hot_cold")).quantileNanos(0.5);
    double bad = trial.run(91, RoutingPolicy.of("random")).quantileNanos(0.5);

    assertThat(1 - good / bad).isGreaterThan(0.35);
  }

  @Test
  void figuresOfAnAbortedExperimentAreUnknown() {
    for (RowBenchmark bench : List.of(new RoutingBench(FULL), new GossipBench(FULL))) {
      List<Figure> closing = bench.closingFigures(new Findings());
      assertThat(closing).extracting(Figure::text).containsOnly("NaN");
      assertThat(bench.furtherFigures(new Findings())).extracting(Figure::text).containsOnly("NaN");
    }
  }
}
