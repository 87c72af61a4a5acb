// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.simulator.hop.NextHopSource;
import io.rhizome.simulator.link.Carrier;
import io.rhizome.simulator.link.DropReason;
import io.rhizome.simulator.link.Links;
import io.rhizome.simulator.link.Message;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/** Carries the messages between sites as a {@link NextHopRouter} at each site decides. */
final class HopNetwork implements Carrier {
  private static final Duration ROUND = Duration.ofSeconds(1);

  private final MeshRun run;
  private final NextHopSource routers;
  private final SplittableRandom random;
  private final IdealGossipPaths gossip;

  /** The sites that are up, by their numbers. */
  private final Map<Integer, HopStation> stations = new TreeMap<>();

  private long packets;

  HopNetwork(MeshRun run, NextHopSource routers, SplittableRandom random) {
    this.run = run;
    this.routers = routers;
    this.random = random;
    gossip = new IdealGossipPaths(run);
    run.simulation.after(Duration.ZERO, this::runRound);
  }

  @Override
  public void send(Message message, int to, BooleanSupplier senderRuns, Runnable arrive) {
    if (message.site() == to) {
      run.links.send(message, to, senderRuns, arrive);
      return;
    }
    Location from = run.world.layout().sites().get(message.site());
    HopQueue.Journey journey =
        new HopQueue.Journey(
            packets++,
            message,
            from,
            run.world.layout().sites().get(to),
            run.simulation.nowNanos(),
            arrive);
    // The resets of a site that is down have no router to take them.
    station(from).ifPresent(source -> source.enqueue(journey, "", 0));
  }

  @Override
  public void drop(Message message, DropReason reason) {
    run.links.drop(message, reason);
  }

  private void runRound() {
    gossip.clear();
    run.world.layout().sites().forEach(site -> station(site).ifPresent(HopStation::runRound));
    run.simulation.after(ROUND, this::runRound);
  }

  /** Handles a change of links or sites. A site that is down loses its router and its queues. */
  void onChange() {
    gossip.clear();
    stations.values().forEach(HopStation::dropStranded);
    stations.values().removeIf(station -> !station.isUp());
    stations.values().forEach(HopStation::sendWaiting);
  }

  /** Returns the station of a site, unless the site is down. */
  Optional<HopStation> station(Location site) {
    return run.isUp(site)
        ? Optional.of(
            stations.computeIfAbsent(
                site.number(),
                first -> new HopStation(run, this, site, routers.create(random.split()))))
        : Optional.empty();
  }

  void visitQueues(Links.QueueVisitor visitor) {
    stations.values().forEach(station -> station.visitQueues(visitor));
  }
}
