// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.gossip.swim.port.GossipConfig;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;

/**
 * Measures membership under heavy packet loss and churn. A share of the nodes crashes every minute,
 * and each restarts a minute later. Reports how many running nodes consider each other usable, and
 * how quickly false deaths are refuted.
 */
public final class ChurnExperiment implements Experiment {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  /** A false death that lasts longer than this counts as permanent. */
  private static final Duration REFUTED_BY_THEN = Duration.ofSeconds(10);

  private static final Duration SECOND = Duration.ofSeconds(1);

  private final GossipConfig config;
  private final Plan plan;

  /**
   * The parameters of the experiment.
   *
   * @param nodes the mesh size
   * @param loss the share of packets lost
   * @param churn the share of nodes that crash per minute
   * @param length the duration of the churn; the first minute is not measured
   * @param tail a final period with loss but no crashes, in which false deaths must be refuted
   */
  public record Plan(int nodes, double loss, double churn, Duration length, Duration tail) {
    /** Returns the full plan. */
    public static Plan full() {
      return new Plan(1_000, 0.30, 0.05, Duration.ofMinutes(5), Duration.ofSeconds(30));
    }

    /** Returns a shorter plan for quick runs. */
    public static Plan quick() {
      return new Plan(1_000, 0.30, 0.05, Duration.ofMinutes(2), Duration.ofSeconds(30));
    }
  }

  /** Creates the experiment. */
  public ChurnExperiment(GossipConfig config, Plan plan) {
    this.config = config;
    this.plan = plan;
  }

  @Override
  public List<Reading> run(long seed, Consumer<String> progress) {
    Population population = Population.joined(seed, config, plan.nodes());
    progress.accept("joined after %.1f s".formatted(population.nowNanos() / 1e9));
    population.mesh().network().loss(plan.loss());
    FalseDeaths falseDeaths = new FalseDeaths(population, number -> true);
    Random random = new Random(seed);
    Deque<Integer> down = new ArrayDeque<>();
    Duration between = MINUTE.dividedBy(Math.max(1, Math.round(plan.nodes() * plan.churn())));
    for (Duration at = between; at.compareTo(plan.length()) < 0; at = at.plus(between)) {
      population.mesh().after(at, () -> crashOne(population, random, down));
      population.mesh().after(at.plus(MINUTE), () -> population.restart(down.removeFirst()));
    }
    population.mesh().run(MINUTE);
    ShareSampler share = new ShareSampler(population);
    population.every(SECOND, SECOND, share::sample);
    population.every(
        MINUTE,
        MINUTE,
        () ->
            progress.accept(
                "share of pairs %.4f, lowest %.4f; false deaths %d"
                    .formatted(population.mutualShare(), share.lowest, falseDeaths.count())));
    population.mesh().run(plan.length().minus(MINUTE));
    ShareSampler whileChurning = share.copy();
    population.mesh().run(plan.tail());
    List<Double> refuted = falseDeaths.refutedSeconds();
    return List.of(
        new Reading("seen_share_min", whileChurning.lowest),
        new Reading("seen_share_mean", whileChurning.sum / Math.max(1, whileChurning.samples)),
        new Reading("churn_false_deaths", falseDeaths.count()),
        new Reading("refuted_median_s", Quantiles.median(refuted)),
        new Reading("refuted_max_s", Quantiles.worst(refuted)),
        new Reading("permanent_deaths", falseDeaths.standing(REFUTED_BY_THEN)));
  }

  private static void crashOne(Population population, Random random, Deque<Integer> down) {
    int[] running = population.running();
    int victim = running[1 + random.nextInt(running.length - 1)];
    population.crash(victim);
    down.addLast(victim);
  }

  /** Samples {@link Population#mutualShare} over time. */
  private static final class ShareSampler {
    private final Population population;
    private double lowest = 1;
    private double sum;
    private long samples;

    ShareSampler(Population population) {
      this.population = population;
    }

    void sample() {
      double now = population.mutualShare();
      lowest = Math.min(lowest, now);
      sum += now;
      samples++;
    }

    ShareSampler copy() {
      ShareSampler copy = new ShareSampler(population);
      copy.lowest = lowest;
      copy.sum = sum;
      copy.samples = samples;
      return copy;
    }
  }
}
