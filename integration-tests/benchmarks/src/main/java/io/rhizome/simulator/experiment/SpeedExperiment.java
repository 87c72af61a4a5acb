// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.gossip.swim.port.GossipConfig;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/**
 * Measures the speed of the simulator under the load of {@link HourExperiment}, with encryption.
 */
public final class SpeedExperiment implements Experiment {
  private final GossipConfig config;
  private final Plan plan;
  private final Meter meter;

  /**
   * The parameters of the experiment.
   *
   * @param nodes the mesh size
   * @param loss the share of packets lost
   * @param warmUp the time before measuring starts
   * @param window the virtual time per measurement
   * @param windows the number of measurements; the median is reported
   */
  public record Plan(int nodes, double loss, Duration warmUp, Duration window, int windows) {
    /**
     * Returns the full plan. The JIT compiler shares the core for the first three virtual minutes.
     */
    public static Plan full() {
      return new Plan(1_000, 0.01, Duration.ofMinutes(3), Duration.ofMinutes(1), 5);
    }

    /** Returns a plan for quick runs, with the same warm-up and fewer windows. */
    public static Plan quick() {
      return new Plan(1_000, 0.01, Duration.ofMinutes(3), Duration.ofMinutes(1), 3);
    }
  }

  /** Creates the experiment. */
  public SpeedExperiment(GossipConfig config, Plan plan, Meter meter) {
    this.config = config;
    this.plan = plan;
    this.meter = meter;
  }

  @Override
  public List<Reading> run(long seed, Consumer<String> progress) {
    long heapBefore = meter.liveHeapBytes();
    Population population = new Population(seed, config, 1);
    population.mesh().sealed();
    population.startMany(plan.nodes());
    population.awaitAllUsable();
    progress.accept("joined after %.1f s".formatted(population.nowNanos() / 1e9));
    population.mesh().network().loss(plan.loss());
    ResidencyLoad.begin(population);
    population.mesh().run(plan.warmUp());
    progress.accept("warmed up");
    long packets = population.mesh().packets();
    long events = population.mesh().events();
    double[] seconds = new double[plan.windows()];
    for (int i = 0; i < seconds.length; i++) {
      long began = meter.nanos();
      population.mesh().run(plan.window());
      seconds[i] = (meter.nanos() - began) / 1e9;
      progress.accept("window %d: %.1f s".formatted(i + 1, seconds[i]));
    }
    double all = Arrays.stream(seconds).sum();
    Arrays.sort(seconds);
    return List.of(
        new Reading("speed_1000", plan.window().toNanos() / 1e9 / seconds[seconds.length / 2]),
        new Reading("events_per_s", (population.mesh().events() - events) / all),
        new Reading("packets_per_s", (population.mesh().packets() - packets) / all),
        new Reading(
            "heap_bytes_per_node", (meter.liveHeapBytes() - heapBefore) / (double) plan.nodes()));
  }
}
