// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.rhizome.scheduler.Failure;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RoutingMeshTest {
  private static final long MILLI = 1_000_000L;
  private static final long SECOND = 1_000 * MILLI;

  @ParameterizedTest
  @ValueSource(strings = {"hot_cold", "prequal", "c3", "omniscient"})
  void theSeedDeterminesTheTrace(String policy) {
    Trial trial = trial(20, 0.8);

    RequestStatistics first = trial.run(1, RoutingPolicy.of(policy));

    assertThat(trial.run(1, RoutingPolicy.of(policy)).hash()).isEqualTo(first.hash());
    assertThat(trial.run(2, RoutingPolicy.of(policy)).hash()).isNotEqualTo(first.hash());
  }

  /** A {@link Trial} throws unless completions equal arrivals. */
  @ParameterizedTest
  @ValueSource(doubles = {0.5, 2})
  void everyRequestEndsOnceUnderAnyLoad(double load) {
    RequestStatistics tally = trial(10, load).run(1, RoutingPolicy.of("hot_cold"));

    double failed = (double) tally.failed() / tally.ends();
    // Arrivals are bursty, so a request occasionally finds the queues of all its candidates full.
    assertThat(failed).isBetween(load > 1 ? 0.3 : 0, load > 1 ? 0.6 : 0.01);
  }

  @Test
  void comparedRoutersGetTheSameRequests() {
    Trial trial = trial(1, 0.5);

    RequestStatistics one = trial.run(1, RoutingPolicy.of("random"));

    assertThat(trial.run(1, RoutingPolicy.of("round_robin")).meanNanos())
        .as("with one server there is nothing to choose")
        .isEqualTo(one.meanNanos());
  }

  @Test
  void theWorkloadDoesNotDependOnItsDriver() {
    Trial trial = trial(3, 0.5);
    List<Long> arrived = new ArrayList<>();
    RequestObserver watch =
        new RequestObserver() {
          @Override
          public void onEnded(long nowNanos, ClientRequest call, Failure.@Nullable Kind failure) {
            arrived.add(call.arrivedNanos());
          }
        };
    var _ = trial.run(4, 9, RoutingPolicy.of("random"), watch);

    Demand demand = new Demand(4, trial.plan(), trial.setup().serviceNanos(), 0);
    List<Long> drawn = new ArrayList<>();
    for (Demand.Item item = demand.next(); item != null; item = demand.next()) {
      assertThat(item.number()).isEqualTo(drawn.size());
      drawn.add(item.atNanos());
    }
    assertThat(arrived).containsExactlyInAnyOrderElementsOf(drawn);
  }

  @Test
  void hotColdStaysNearTheOracleAndRandomDoesNot() {
    Trial trial = trial(40, 0.8);

    double best = trial.run(1, RoutingPolicy.of("omniscient")).quantileNanos(0.99);

    assertThat(trial.run(1, RoutingPolicy.of("hot_cold")).quantileNanos(0.99) / best)
        .isBetween(0.9, 1.4);
    assertThat(trial.run(1, RoutingPolicy.of("random")).quantileNanos(0.99) / best)
        .isGreaterThan(1.5);
  }

  @Test
  void workersOfHalfTheSpeedTakeTwiceAsLong() {
    Setup setup = setup(List.of(new Setup.Spec(1, 0.5, Antagonist.NONE)));
    Trial trial = new Trial(setup, List.of(1.0), 0.5, false, 60 * SECOND, 0, 2_000 * SECOND);

    double mean = trial.run(1, RoutingPolicy.of("random")).meanNanos();

    assertThat(mean / (200 * MILLI)).isCloseTo(1.1, within(0.1));
  }

  /** Builds a trial with half of the servers at half speed and background load on all. */
  private static Trial trial(int servers, double load) {
    List<Setup.Spec> nodes = new ArrayList<>();
    double capacity = 0;
    for (int i = 0; i < servers; i++) {
      double speed = i % 2 == 0 ? 1 : 0.5;
      Antagonist disturbance = new Antagonist(0, 0.5, SECOND);
      nodes.add(new Setup.Spec(4, speed, disturbance));
      capacity += 4 * speed * disturbance.meanFactor();
    }
    List<Double> weights = Collections.nCopies(servers, 1.0);
    double perSecond = load * capacity * 10;
    return new Trial(setup(nodes), weights, perSecond, false, 2 * SECOND, SECOND, 5 * SECOND);
  }

  private static Setup setup(List<Setup.Spec> nodes) {
    return new Setup(
        nodes,
        (from, to) -> from == to ? 0 : MILLI,
        0.2,
        0,
        true,
        64,
        100 * MILLI,
        Setup.Reports.CURRENT);
  }
}
