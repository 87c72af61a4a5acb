// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.gossip.swim.port.GossipConfig;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** Measures the convergence time when many nodes start simultaneously with a single seed node. */
public final class JoinExperiment implements Experiment {
  private static final Duration STEP = Duration.ofMillis(100);

  private final GossipConfig config;
  private final Plan plan;

  /**
   * The parameters of the experiment.
   *
   * @param nodes the mesh size, including the seed node
   * @param limit the timeout
   */
  public record Plan(int nodes, Duration limit) {
    /** Returns the full plan. There is no quick variant. */
    public static Plan full() {
      return new Plan(2_000, Duration.ofMinutes(3));
    }
  }

  /** Creates the experiment. */
  public JoinExperiment(GossipConfig config, Plan plan) {
    this.config = config;
    this.plan = plan;
  }

  @Override
  public List<Reading> run(long seed, Consumer<String> progress) {
    Population population = new Population(seed, config, 1);
    population.startMany(plan.nodes());
    TrafficMeter traffic = new TrafficMeter(population);
    int steps = 0;
    while (!population.allUsable() && population.nowNanos() < plan.limit().toNanos()) {
      population.mesh().run(STEP);
      if (++steps % 50 == 0) {
        progress.accept(
            "%.0f virtual s: share of pairs %.4f"
                .formatted(population.nowNanos() / 1e9, population.mutualShare()));
      }
    }
    return List.of(
        new Reading("join_s", population.nowNanos() / 1e9),
        new Reading("join_share", population.mutualShare()),
        new Reading("join_bytes_per_s", traffic.rates().mean()));
  }
}
