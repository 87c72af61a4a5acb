// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.SwimEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;

/**
 * Runs a small mesh for a day. Every hour, some nodes crash and are immediately replaced by new
 * identities. Measures whether replaced nodes reappear and whether heap or traffic grows.
 */
public final class DayExperiment implements Experiment {
  /** The time after a crash from which no node may consider the crashed node alive. */
  private static final Duration KNOWN_BY_THEN = Duration.ofMinutes(2);

  private final GossipConfig config;
  private final Plan plan;
  private final Meter meter;

  /**
   * The parameters of the experiment.
   *
   * @param nodes the mesh size
   * @param loss the share of packets lost
   * @param replacedEvery one in this many nodes is replaced per period
   * @param period the time between replacements
   * @param quarters the number of measurement intervals
   * @param quarter the length of each interval
   */
  public record Plan(
      int nodes, double loss, int replacedEvery, Duration period, int quarters, Duration quarter) {
    /** Returns the full plan of 24 hours. */
    public static Plan full() {
      return new Plan(32, 0.01, 10, Duration.ofHours(1), 4, Duration.ofHours(6));
    }

    /**
     * Returns a plan of nine hours. The simulator's record cache must be full by the end of the
     * second quarter, or it would count as growth.
     */
    public static Plan quick() {
      return new Plan(32, 0.01, 10, Duration.ofHours(1), 4, Duration.ofMinutes(135));
    }
  }

  /** Creates the experiment. */
  public DayExperiment(GossipConfig config, Plan plan, Meter meter) {
    this.config = config;
    this.plan = plan;
    this.meter = meter;
  }

  /** The resource usage of one interval. */
  private record Quarter(double heapBytes, double bytesPerSecond) {}

  @Override
  public List<Reading> run(long seed, Consumer<String> progress) {
    Population population = Population.joined(seed, config, plan.nodes());
    population.mesh().network().loss(plan.loss());
    ResidencyLoad.begin(population);
    Resurrections resurrections = new Resurrections(population);
    TrafficMeter traffic = new TrafficMeter(population);
    Random random = new Random(seed);
    int replaced = Math.max(1, Math.round(plan.nodes() / (float) plan.replacedEvery()));
    population.every(
        plan.period().dividedBy(2),
        plan.period(),
        () -> {
          for (int i = 0; i < replaced; i++) {
            int[] running = population.running();
            int victim = running[random.nextInt(running.length)];
            traffic.onNodeStopped(victim);
            resurrections.crash(victim);
            traffic.onNodeStarted(population.startNew(population.runningAfter(victim)));
          }
        });
    List<Quarter> quarters = new ArrayList<>();
    for (int i = 0; i < plan.quarters(); i++) {
      traffic.reset();
      population.mesh().run(plan.quarter());
      Quarter quarter = new Quarter(meter.liveHeapBytes(), traffic.rates().mean());
      quarters.add(quarter);
      progress.accept(
          "quarter %d: heap %.1f MB, %.0f bytes/s, resurrections %d"
              .formatted(
                  i + 1,
                  quarter.heapBytes() / 1e6,
                  quarter.bytesPerSecond(),
                  resurrections.count()));
    }
    Quarter second = quarters.get(1);
    Quarter last = quarters.get(quarters.size() - 1);
    return List.of(
        new Reading("resurrections", resurrections.count()),
        new Reading("day_heap_bytes", last.heapBytes()),
        new Reading("day_heap_ratio", last.heapBytes() / second.heapBytes()),
        new Reading("day_bytes_per_s", last.bytesPerSecond()),
        new Reading("day_bytes_ratio", last.bytesPerSecond() / second.bytesPerSecond()));
  }

  /**
   * Counts how often a node re-adds a crashed member that it had declared dead, or whose crash is
   * old enough for every node to know.
   */
  static final class Resurrections implements Population.Watch {
    private final Population population;
    private final Map<Integer, Long> crashedNanos = new LinkedHashMap<>();
    private final Map<Integer, BitSet> declaredDeadBy = new LinkedHashMap<>();
    private long count;

    Resurrections(Population population) {
      this.population = population;
      population.watch(this);
    }

    long count() {
      return count;
    }

    /** Crashes the node permanently. */
    void crash(int number) {
      population.retire(number);
      crashedNanos.put(number, population.nowNanos());
      declaredDeadBy.put(number, new BitSet());
    }

    @Override
    public void onEvent(int observer, int subject, SwimEvent event) {
      BitSet declaredDead = declaredDeadBy.get(subject);
      Long crashed = crashedNanos.get(subject);
      if (declaredDead == null || crashed == null) {
        return;
      }
      if (event instanceof SwimEvent.Died) {
        declaredDead.set(observer);
      } else if (event instanceof SwimEvent.Joined) {
        long age = population.nowNanos() - crashed;
        if (declaredDead.get(observer) || age > KNOWN_BY_THEN.toNanos()) {
          count++;
        }
      }
    }
  }
}
