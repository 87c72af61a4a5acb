// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.simulator.SimNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Splits a mesh into three partitions. In each, nodes change their model residency, one node
 * crashes permanently and one restarts. After healing, measures the time to converge on the newest
 * state and counts ghosts: stopped nodes that are considered usable.
 */
public final class PartitionExperiment implements Experiment {
  private static final int SIDES = 3;
  private static final Duration STEP = Duration.ofMillis(50);

  /** The timeout for convergence. */
  private static final Duration LIMIT = Duration.ofMinutes(3);

  /** The period after convergence in which ghosts are still counted. */
  private static final Duration AFTERWARDS = Duration.ofMinutes(1);

  private final GossipConfig config;
  private final Plan plan;

  /**
   * The parameters of the experiment.
   *
   * @param nodes the mesh size; each side has a third
   * @param length the duration of the partition
   */
  public record Plan(int nodes, Duration length) {
    /** Returns the full plan. There is no quick variant. */
    public static Plan full() {
      return new Plan(90, Duration.ofMinutes(10));
    }
  }

  /** Creates the experiment. */
  public PartitionExperiment(GossipConfig config, Plan plan) {
    this.config = config;
    this.plan = plan;
  }

  @Override
  public List<Reading> run(long seed, Consumer<String> progress) {
    Population population = new Population(seed, config, SIDES);
    population.startMany(plan.nodes());
    population.awaitAllUsable();
    ResidencyLoad load = ResidencyLoad.begin(population);
    population.mesh().run(Duration.ofMinutes(1));
    divide(population);
    for (int side = 0; side < SIDES; side++) {
      int crashed = SIDES + side;
      int restarted = 2 * SIDES + side;
      population.mesh().after(plan.length().dividedBy(4), () -> population.crash(restarted));
      population.mesh().after(plan.length().dividedBy(2), () -> population.crash(crashed));
      population
          .mesh()
          .after(plan.length().multipliedBy(3).dividedBy(4), () -> population.restart(restarted));
    }
    population.mesh().run(plan.length());
    progress.accept("healed; share of pairs %.4f".formatted(population.mutualShare()));
    load.end();
    return heal(population, progress);
  }

  private List<Reading> heal(Population population, Consumer<String> progress) {
    long healed = population.nowNanos();
    FirstContact contact = new FirstContact(population);
    Ghosts ghosts = new Ghosts(population);
    PeakTraffic peak = new PeakTraffic(population);
    population.mesh().network().heal();
    boolean converged = hasConverged(population);
    while (!converged && population.nowNanos() - healed < LIMIT.toNanos()) {
      population.mesh().run(STEP);
      peak.sample();
      converged = hasConverged(population);
    }
    long done = population.nowNanos();
    long met = contact.atNanos < 0 ? healed : contact.atNanos;
    progress.accept(
        "converged: %b after %.2f s, first packet after %.2f s"
            .formatted(converged, (done - healed) / 1e9, (met - healed) / 1e9));
    population.mesh().run(AFTERWARDS);
    return List.of(
        new Reading("heal_s", (done - healed) / 1e9),
        new Reading("heal_after_contact_s", (done - met) / 1e9),
        new Reading("ghosts", ghosts.count + standingGhosts(population)),
        new Reading("heal_peak_bytes_per_s", peak.bytesPerSecond));
  }

  private void divide(Population population) {
    List<List<String>> sides = new ArrayList<>();
    for (int side = 0; side < SIDES; side++) {
      List<String> hosts = new ArrayList<>();
      for (int number = side; number < plan.nodes(); number += SIDES) {
        hosts.add(Population.host(number));
      }
      for (List<String> other : sides) {
        population.mesh().network().partition(other, hosts);
      }
      sides.add(hosts);
    }
  }

  /**
   * Returns true if every node sees every other as usable, with its latest boot epoch and state.
   */
  private static boolean hasConverged(Population population) {
    if (!population.allUsable()) {
      return false;
    }
    for (int subject : population.running()) {
      SimNode node = population.node(subject);
      NodeState newest = node.view().member(node.id()).orElseThrow().state();
      for (int observer : population.running()) {
        Member seen = population.node(observer).view().members().get(node.id());
        if (seen == null || isFromEarlierBoot(seen, node) || !seen.state().equals(newest)) {
          return false;
        }
      }
    }
    return true;
  }

  private static boolean isFromEarlierBoot(Member seen, SimNode node) {
    return seen.incarnation() >>> 32 < node.bootEpoch();
  }

  /** Counts the pairs in which a running node considers a stopped instance usable. */
  private static long standingGhosts(Population population) {
    long count = 0;
    for (int observer : population.running()) {
      for (int subject = 0; subject < population.size(); subject++) {
        SimNode node = population.node(subject);
        Member seen = population.node(observer).view().members().get(node.id());
        if (seen != null
            && seen.status().usable()
            && (!population.isRunning(subject) || isFromEarlierBoot(seen, node))) {
          count++;
        }
      }
    }
    return count;
  }

  /** Counts how often a node adds a member that is not running. */
  private static final class Ghosts implements Population.Watch {
    private final Population population;
    private long count;

    Ghosts(Population population) {
      this.population = population;
      population.watch(this);
    }

    @Override
    public void onEvent(int observer, int subject, SwimEvent event) {
      if (event instanceof SwimEvent.Joined && !population.isRunning(subject)) {
        count++;
      }
    }
  }

  /** Records when the first packet crosses between sides. */
  private static final class FirstContact {
    private long atNanos = -1;

    FirstContact(Population population) {
      population
          .mesh()
          .onPacket((reader, from, packet) -> {
            int sender = population.number(from.id());
            int here = population.number(reader.id());
            if (atNanos < 0 && sender % SIDES != here % SIDES) {
              atNanos = population.nowNanos();
            }
          });
    }
  }

  /** Tracks the highest traffic of any node in one second, sent plus received. */
  private static final class PeakTraffic {
    private static final long SECOND_NANOS = 1_000_000_000;

    private final Population population;
    private final long[] before;
    private long nextNanos;
    private long bytesPerSecond;

    PeakTraffic(Population population) {
      this.population = population;
      this.before = new long[population.size()];
      this.nextNanos = population.nowNanos();
      sample();
      bytesPerSecond = 0;
    }

    void sample() {
      if (population.nowNanos() < nextNanos) {
        return;
      }
      nextNanos += SECOND_NANOS;
      for (int number : population.running()) {
        SimNode node = population.node(number);
        long bytes = node.sentBytes() + node.receivedBytes();
        bytesPerSecond = Math.max(bytesPerSecond, bytes - before[number]);
        before[number] = bytes;
      }
    }
  }
}
