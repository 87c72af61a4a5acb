// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.gossip.swim.port.GossipConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.ToDoubleFunction;

/**
 * Runs a data-centre mesh for an hour with low packet loss. Every node changes its model residency
 * once a minute. Occasionally a node crashes and restarts a minute later. Measures detection time,
 * false deaths and traffic.
 */
public final class HourExperiment implements Experiment {
  /** The downtime of a crashed node, which is also the longest measurable detection time. */
  private static final Duration DOWN = Duration.ofSeconds(60);

  /** The time allowed for the gossip caused by joining to subside. */
  private static final Duration SETTLE = Duration.ofSeconds(60);

  private final GossipConfig config;
  private final Plan plan;

  /**
   * The parameters of the experiment.
   *
   * @param nodes the mesh size
   * @param loss the share of packets lost
   * @param length the measured duration
   * @param crashes the number of crashes, evenly spaced
   */
  public record Plan(int nodes, double loss, Duration length, int crashes) {
    /** Returns the full plan. */
    public static Plan full() {
      return new Plan(1_000, 0.01, Duration.ofMinutes(20), 10);
    }

    /**
     * Returns a shorter plan for quick runs, with the same crash rate and thus the same traffic.
     */
    public static Plan quick() {
      return new Plan(1_000, 0.01, Duration.ofMinutes(4), 2);
    }
  }

  /** Creates the experiment. */
  public HourExperiment(GossipConfig config, Plan plan) {
    this.config = config;
    this.plan = plan;
  }

  @Override
  public List<Reading> run(long seed, Consumer<String> progress) {
    Population population = Population.joined(seed, config, plan.nodes());
    progress.accept("joined after %.1f s".formatted(population.nowNanos() / 1e9));
    population.mesh().network().loss(plan.loss());
    ResidencyLoad.begin(population);
    population.mesh().run(SETTLE);

    FalseDeaths falseDeaths = new FalseDeaths(population, number -> true);
    TrafficMeter traffic = new TrafficMeter(population);
    List<CrashWatch> crashes = new ArrayList<>();
    Random random = new Random(seed);
    Duration between = plan.length().dividedBy(plan.crashes());
    population.every(
        between.dividedBy(2),
        between,
        () -> {
          int victim = draw(population, random);
          traffic.onNodeStopped(victim);
          CrashWatch crash = new CrashWatch(population, victim);
          crashes.add(crash);
          population
              .mesh()
              .after(
                  DOWN,
                  () -> {
                    crash.end();
                    population.restart(victim);
                    traffic.onNodeStarted(victim);
                    progress.accept(
                        "crash %d: avoided by the first after %.2f s, by all after %.2f s, dead to all after %.2f s"
                            .formatted(
                                crashes.indexOf(crash) + 1,
                                crash.avoidFirstSeconds(),
                                crash.avoidAllSeconds(),
                                crash.deadAllSeconds()));
                  });
        });
    population.mesh().run(plan.length());
    return readings(crashes, falseDeaths, traffic.rates());
  }

  private static int draw(Population population, Random random) {
    int[] running = population.running();
    return running[1 + random.nextInt(running.length - 1)];
  }

  private static List<Reading> readings(
      List<CrashWatch> crashes, FalseDeaths falseDeaths, TrafficMeter.Rates rates) {
    List<Reading> readings = new ArrayList<>();
    add(readings, "avoid_first", crashes, CrashWatch::avoidFirstSeconds);
    add(readings, "avoid_all", crashes, CrashWatch::avoidAllSeconds);
    add(readings, "dead_first", crashes, CrashWatch::deadFirstSeconds);
    add(readings, "dead_all", crashes, CrashWatch::deadAllSeconds);
    readings.add(new Reading("crashes", crashes.size()));
    readings.add(new Reading("false_deaths", falseDeaths.count()));
    readings.add(new Reading("bytes_per_s", rates.mean()));
    readings.add(new Reading("worst_bytes_per_s", rates.worst()));
    return readings;
  }

  /** A crash that is not detected counts as the full downtime. */
  private static void add(
      List<Reading> readings,
      String name,
      List<CrashWatch> crashes,
      ToDoubleFunction<CrashWatch> seconds) {
    List<Double> sample = new ArrayList<>();
    for (CrashWatch crash : crashes) {
      double value = seconds.applyAsDouble(crash);
      sample.add(Double.isNaN(value) ? DOWN.toSeconds() : value);
    }
    readings.add(new Reading(name + "_s", Quantiles.median(sample)));
    readings.add(new Reading(name + "_p95_s", Quantiles.p95(sample)));
  }
}
