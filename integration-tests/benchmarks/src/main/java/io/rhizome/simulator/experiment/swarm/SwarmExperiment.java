// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.swarm;

import static io.rhizome.simulator.experiment.swarm.SimulatedSwarm.SECOND;

import io.rhizome.simulator.experiment.swarm.SimulatedSwarm.Site;
import io.rhizome.simulator.swarm.SwarmMember;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * Copies a file from one source to all nodes of many sites, while a tenth of those nodes die.
 *
 * <p>The source's uplink has 100 Mbit/s, and the others have 100 to 400. No uplink is slower than
 * the source's, so the fluid bound is tight for every node, and not only for the slowest site.
 *
 * @param chunks the length of the file, in chunks of about 1.1 MB
 */
public record SwarmExperiment(int sites, int nodesInASite, int chunks) {
  private static final long SOURCE_BITS_PER_SECOND = 100_000_000;
  private static final int NODES_PER_DEATH = 10;

  /**
   * The result of a run. The ratios are times of the surviving nodes, relative to the bound.
   *
   * @param lastRatio infinite if a surviving node has failed
   * @param sourceCopies the payload that left the source, in copies of the file
   * @param siteCopies the most payload that entered a site, in copies of the file
   */
  public record SwarmTimes(
      double boundSeconds,
      double medianRatio,
      double lastRatio,
      double sourceCopies,
      double siteCopies) {}

  /** Runs the experiment. The same seed gives the same result. */
  public SwarmTimes run(long seed) {
    Random random = new Random(seed);
    SimulatedSwarm swarm = new SimulatedSwarm(random.nextLong(), chunks);
    Site origin = new Site("origin", SOURCE_BITS_PER_SECOND, 10);
    swarm.holder(origin);
    List<Site> others = new ArrayList<>();
    List<SwarmMember> nodes = new ArrayList<>();
    for (int i = 0; i < sites; i++) {
      long rate = random.nextLong(SOURCE_BITS_PER_SECOND, 4 * SOURCE_BITS_PER_SECOND);
      Site site = new Site("site-" + i, rate, random.nextInt(5, 61));
      others.add(site);
      for (int n = 0; n < nodesInASite; n++) {
        nodes.add(swarm.node(site).fetch());
      }
    }
    long boundNanos = fluidBoundNanos(swarm.index.bytes(), origin, others);
    Collections.shuffle(nodes, random);
    int deaths = nodes.size() / NODES_PER_DEATH;
    nodes.subList(0, deaths).forEach(n -> swarm.events.at(random.nextLong(boundNanos), n::kill));

    swarm.finish();

    double[] ratios =
        nodes.stream()
            .skip(deaths)
            .mapToDouble(
                n -> n.complete ? (double) n.completedAt / boundNanos : Double.POSITIVE_INFINITY)
            .sorted()
            .toArray();
    return new SwarmTimes(
        (double) boundNanos / SECOND,
        ratios[ratios.length / 2],
        ratios[ratios.length - 1],
        swarm.copies(origin.out),
        others.stream().mapToDouble(site -> swarm.copies(site.in)).max().orElseThrow());
  }

  /** The time that the source's uplink, the slowest site and all uplinks together each need. */
  private static long fluidBoundNanos(long bytes, Site origin, List<Site> others) {
    long slowest = others.stream().mapToLong(site -> site.bytesPerSecond).min().orElseThrow();
    long all = origin.bytesPerSecond + others.stream().mapToLong(site -> site.bytesPerSecond).sum();
    long rate = Math.min(Math.min(origin.bytesPerSecond, slowest), all / others.size());
    return (long) ((double) bytes / rate * SECOND);
  }
}
