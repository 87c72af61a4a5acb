// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment;

import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.Topology;
import io.rhizome.simulator.experiment.plain.PlainConfig;
import io.rhizome.simulator.experiment.plain.PlainMesh;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Runs the faults of {@link StarvedExperiment} against plain SWIM. */
final class PlainBaseline {
  /** The time for probing to start. Members know each other from the beginning. */
  private static final Duration SETTLING = Duration.ofSeconds(5);

  private final PlainConfig config;
  private final int members;

  PlainBaseline(PlainConfig config, int members) {
    this.config = config;
    this.members = members;
  }

  /**
   * Repeatedly stalls the given members together and then lets them run.
   *
   * @return how often a healthy member declared another healthy member dead
   */
  long falseDeaths(long seed, List<Integer> stalled, StarvedExperiment.Cell cell, int rounds) {
    long[] count = new long[1];
    Simulation simulation = simulation(seed);
    PlainMesh mesh =
        new PlainMesh(
            simulation,
            members,
            config,
            (observer, subject, status, now) -> {
              if (status == Status.DEAD
                  && !stalled.contains(observer)
                  && !stalled.contains(subject)) {
                count[0]++;
              }
            });
    simulation.run(SETTLING);
    for (int round = 0; round < rounds; round++) {
      for (int member : stalled) {
        mesh.stall(member, cell.starvedFor());
      }
      simulation.run(cell.starvedFor().plus(cell.pause()));
    }
    return count[0];
  }

  /**
   * Crashes a member and returns the times until the others declared it dead, in ascending order.
   */
  List<Double> deadSeconds(long seed, int crashed, Duration down) {
    List<Double> seconds = new ArrayList<>();
    Simulation simulation = simulation(seed);
    long crashNanos = simulation.nowNanos() + SETTLING.toNanos();
    PlainMesh mesh =
        new PlainMesh(
            simulation,
            members,
            config,
            (observer, subject, status, now) -> {
              if (status == Status.DEAD && subject == crashed) {
                seconds.add((now - crashNanos) / 1e9);
              }
            });
    simulation.run(SETTLING);
    mesh.crash(crashed);
    simulation.run(down);
    return seconds;
  }

  private static Simulation simulation(long seed) {
    Simulation simulation = new Simulation(seed, GossipConfig.defaults());
    simulation.network().topology(Topology.lan(seed));
    return simulation;
  }
}
