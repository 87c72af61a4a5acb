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
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Ramps the load from 75% of the servers' allocation to far above it (B. Wydrowski et al., "Load is
 * not what you should balance: Introducing Prequal", NSDI 2024, section 5.1). A router should find
 * the machines' spare capacity and fail no request until that is exhausted.
 *
 * <p>A machine has {@value #MACHINE} times the allocated capacity. Background load takes a varying
 * share of it, but never the allocation.
 */
public final class RampExperiment implements Experiment {
  /** Nine load steps, each one ninth higher than the previous one. */
  static final double[] STEPS = {0.75, 0.83, 0.93, 1.03, 1.14, 1.27, 1.41, 1.57, 1.74};

  /** The paper's routers from worst to best, followed by hot_cold, which derives from Prequal. */
  static final List<String> ORDER = List.of("random", "weighted", "c3", "prequal", "hot_cold");

  private static final double MACHINE = 3;
  private static final long SECOND = 1_000_000_000L;
  private static final double P99 = 0.99;
  private static final double PER_MILLI = 1e6;

  private final Plan plan;

  /**
   * The parameters of the experiment.
   *
   * @param servers the number of servers
   * @param workers the workers per server
   * @param serviceMillis the mean service time at the allocated speed
   * @param disturbance the background load on each machine
   * @param warmUpSeconds the warm-up time per step
   * @param countedSeconds the measured time per step
   * @param seeds the number of seeds per step
   * @param lastSeeds the number of seeds for the last step, which ranks the policies
   */
  public record Plan(
      int servers,
      int workers,
      long serviceMillis,
      Antagonist disturbance,
      int warmUpSeconds,
      int countedSeconds,
      int seeds,
      int lastSeeds) {
    /** Returns the full plan, which leaves each server 1.2 to 3 times its allocation. */
    public static Plan full() {
      return new Plan(100, 4, 100, new Antagonist(0, 0.6, 10 * SECOND), 10, 20, 2, 5);
    }

    /** Returns a shorter plan for quick runs. */
    public static Plan quick() {
      return new Plan(100, 4, 100, new Antagonist(0, 0.6, 10 * SECOND), 10, 8, 1, 3);
    }
  }

  /** Creates the experiment. */
  public RampExperiment(Plan plan) {
    this.plan = plan;
  }

  private Trial trial(double step) {
    List<Setup.Spec> nodes = new ArrayList<>();
    for (int i = 0; i < plan.servers(); i++) {
      nodes.add(new Setup.Spec(plan.workers(), MACHINE, plan.disturbance()));
    }
    long service = plan.serviceMillis() * 1_000_000;
    Setup setup =
        new Setup(
            nodes,
            (from, to) -> from == to ? 0 : 500_000,
            0.2,
            0,
            true,
            256,
            service,
            Setup.Reports.CURRENT);
    double allocated = (double) plan.servers() * plan.workers() * SECOND / service;
    return new Trial(
        setup,
        Collections.nCopies(plan.servers(), 1.0),
        step * allocated,
        false,
        5 * SECOND,
        plan.warmUpSeconds() * SECOND,
        plan.countedSeconds() * SECOND);
  }

  @Override
  public List<Reading> run(long seed, Consumer<String> progress) {
    List<Reading> readings = new ArrayList<>();
    SortedMap<String, Interval> last = new TreeMap<>();
    for (String name : ORDER) {
      long failed = 0;
      for (double step : STEPS) {
        boolean isLast = step == STEPS[STEPS.length - 1];
        long failedHere = 0;
        List<Double> p99s = new ArrayList<>();
        for (int i = 0; i < (isLast ? plan.lastSeeds() : plan.seeds()); i++) {
          RequestStatistics statistics = trial(step).run(seed + i, RoutingPolicy.of(name));
          failedHere += statistics.failed();
          p99s.add(statistics.quantileNanos(P99) / PER_MILLI);
        }
        failed += failedHere;
        Interval p99 = Interval.of(p99s);
        last.put(name, p99);
        readings.add(new Reading("ramp_p99_ms_" + name + "_" + Math.round(100 * step), p99.mean()));
        progress.accept(
            "ramp %.2f, %s: p99 %.0f ms, failed %d".formatted(step, name, p99.mean(), failedHere));
      }
      readings.add(new Reading("ramp_failed_" + name, failed));
    }
    int inversions = 0;
    for (int i = 1; i < ORDER.size(); i++) {
      Interval better = Objects.requireNonNull(last.get(ORDER.get(i)));
      Interval worse = Objects.requireNonNull(last.get(ORDER.get(i - 1)));
      inversions += worse.isBelow(better) ? 1 : 0;
    }
    readings.add(new Reading("ramp_inversions", inversions));
    return readings;
  }
}
