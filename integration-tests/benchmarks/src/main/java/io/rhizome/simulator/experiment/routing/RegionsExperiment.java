// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.routing;

import io.rhizome.simulator.experiment.Experiment;
import io.rhizome.simulator.experiment.Reading;
import io.rhizome.simulator.routing.Antagonist;
import io.rhizome.simulator.routing.Interval;
import io.rhizome.simulator.routing.RequestStatistics;
import io.rhizome.simulator.routing.RoutingPolicy;
import io.rhizome.simulator.routing.Setup;
import io.rhizome.simulator.routing.Trial;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Overloads one of three distant regions. Only the excess load should spill over to the others.
 * Compares hot_cold with the omniscient router.
 */
public final class RegionsExperiment implements Experiment {
  private static final int REGIONS = 3;
  private static final long SECOND = 1_000_000_000L;
  private static final double P99 = 0.99;
  private static final double PER_MILLI = 1e6;

  private final Plan plan;

  /**
   * The parameters of the experiment.
   *
   * @param servers the servers per region
   * @param workers the workers per server
   * @param serviceMillis the mean of the exponential service time
   * @param apartMillis the round trip between regions
   * @param hot the load of the overloaded region, relative to its capacity
   * @param cool the load of each other region, relative to its capacity
   * @param warmUpSeconds the time before measuring starts
   * @param countedSeconds the measured duration
   * @param seeds the number of seeds
   */
  public record Plan(
      int servers,
      int workers,
      long serviceMillis,
      long apartMillis,
      double hot,
      double cool,
      int warmUpSeconds,
      int countedSeconds,
      int seeds) {
    /** Returns the full plan, with one region at 150% of its capacity. */
    public static Plan full() {
      return new Plan(10, 4, 100, 120, 1.5, 0.4, 15, 120, 6);
    }

    /** Returns a shorter plan for quick runs. */
    public static Plan quick() {
      return new Plan(10, 4, 100, 120, 1.5, 0.4, 15, 30, 2);
    }
  }

  /** Creates the experiment. */
  public RegionsExperiment(Plan plan) {
    this.plan = plan;
  }

  private Trial trial() {
    int servers = plan.servers();
    List<Setup.Spec> nodes = new ArrayList<>();
    List<Double> weights = new ArrayList<>();
    for (int i = 0; i < REGIONS * servers; i++) {
      nodes.add(new Setup.Spec(plan.workers(), 1, Antagonist.NONE));
      weights.add(i < servers ? plan.hot() : plan.cool());
    }
    long apart = plan.apartMillis() * 1_000_000;
    long service = plan.serviceMillis() * 1_000_000;
    Setup setup =
        new Setup(
            nodes,
            (from, to) -> from == to ? 0 : from / servers == to / servers ? 1_000_000 : apart,
            0.1,
            0,
            true,
            256,
            service,
            Setup.Reports.CURRENT);
    double perRegion = (double) servers * plan.workers() * SECOND / service;
    double perSecond = perRegion * (plan.hot() + (REGIONS - 1) * plan.cool());
    return new Trial(
        setup,
        weights,
        perSecond,
        false,
        10 * SECOND,
        plan.warmUpSeconds() * SECOND,
        plan.countedSeconds() * SECOND);
  }

  @Override
  public List<Reading> run(long seed, Consumer<String> progress) {
    Trial trial = trial();
    List<Double> own = new ArrayList<>();
    List<Double> oracle = new ArrayList<>();
    List<Double> ratios = new ArrayList<>();
    for (int i = 0; i < plan.seeds(); i++) {
      RequestStatistics found = trial.run(seed + i, RoutingPolicy.of(DisturbedExperiment.HOT_COLD));
      RequestStatistics best = trial.run(seed + i, RoutingPolicy.of(RoutingPolicy.OMNISCIENT));
      own.add(found.quantileNanos(P99) / PER_MILLI);
      oracle.add(best.quantileNanos(P99) / PER_MILLI);
      ratios.add(own.get(i) / oracle.get(i));
      progress.accept(
          "regions, seed %d: hot_cold p99 %.0f ms, mean %.0f; oracle p99 %.0f ms, mean %.0f"
              .formatted(
                  seed + i,
                  own.get(i),
                  found.meanNanos() / PER_MILLI,
                  oracle.get(i),
                  best.meanNanos() / PER_MILLI));
    }
    Interval interval = Interval.of(ratios);
    return List.of(
        new Reading("regions_p99_ms", Interval.of(own).mean()),
        new Reading("regions_oracle_p99_ms", Interval.of(oracle).mean()),
        new Reading("oracle_ratio", interval.mean()),
        new Reading("oracle_ratio_half", interval.half()));
  }
}
