// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.simulator.SimNetwork;
import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.graph.CurrentLinks;
import io.rhizome.simulator.graph.Link;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import io.rhizome.simulator.mesh.MeshLayout.Machine;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Carries messages between sites as warm TCP connections would, and counts their bytes. Each uplink
 * sends one message at a time in each direction. Gossip shares the latencies and the faults, but
 * does not wait behind messages.
 *
 * <p>In a graph, only neighbours have a link. A site still sends one message at a time, but
 * receives on all its links at once.
 */
final class MeshLinks {
  /** The frames and headers of one call or answer, and the packet that acknowledges it. */
  private static final int MESSAGE_BYTES = 300;

  /** The share that TLS, TCP and IP add to a large message, with its acknowledgements. */
  private static final double OVERHEAD = 0.055;

  /** Linux's shortest retransmission time-out, which doubles with each try. */
  private static final long RETRANSMIT_NANOS = 200_000_000;

  /**
   * Under a loss of p, TCP sends this / √p bytes a round trip: segments of 1,448 bytes times √1.5
   * (Mathis et al., 1997).
   */
  private static final double LOSS_WINDOW_BYTES = 1_773;

  private static final int MAX_TRIES = 9;
  private static final double LAN_NANOS_PER_BYTE = 0.8;
  private static final int KINDS = Traffic.values().length;

  private final Simulation simulation;
  private final MeshLayout layout;
  private final SplittableRandom random;
  private final double jitter;
  private final long[] outFreeNanos;
  private final long[] inFreeNanos;
  private final long[][] bytes;
  private final List<Fault> faults = new ArrayList<>();

  private final List<Delay> delays = new ArrayList<>();
  private final long startNanos;

  /** Null if all sites have a link to each other. */
  private final @Nullable CurrentLinks graph;

  /** The time until which a direction is busy, if it has had a rate of its own. */
  private final Map<Integer, Long> linkFreeNanos = new LinkedHashMap<>();

  /** The number of the current matrix, and its round trips. */
  private int period;

  private long[][] roundTrips;

  /** Delays the messages from one group of sites to another. */
  record Delay(BitSet from, BitSet to, long nanos) {}

  /** The purpose of a message. */
  enum Traffic {
    REQUEST,
    MODEL,
    CONTROL,
    /** A ping or a handshake. It counts as control traffic, but waits behind no message. */
    PING
  }

  /** Loses a share of the packets between two groups of sites, in both directions. */
  record Fault(BitSet sites, BitSet others, double share) {
    boolean affects(int one, int other) {
      return (sites.get(one) && others.get(other)) || (sites.get(other) && others.get(one));
    }
  }

  /** The arrival of a message that its sender may withdraw while the link holds it up. */
  record Withdrawable(BooleanSupplier wanted, Runnable arrive) implements Runnable {
    @Override
    public void run() {
      arrive.run();
    }
  }

  MeshLinks(
      Simulation simulation,
      MeshWorld world,
      @Nullable CurrentLinks graph,
      SplittableRandom random) {
    this.graph = graph;
    this.simulation = simulation;
    this.layout = world.layout();
    this.random = random;
    this.jitter = world.scenario().latencies().jitter().value();
    startNanos = world.warmUp().toNanos();
    roundTrips = layout.roundTrips(0);
    int sites = layout.sites().size();
    outFreeNanos = new long[sites];
    inFreeNanos = new long[sites];
    bytes = new long[sites][sites * KINDS];
    List<Machine> machines = layout.machines();
    SimNetwork network = simulation.network();
    // Hosts are numbered on first use, and must have the numbers of their machines.
    machines.forEach(machine -> network.number(machine.host()));
    network.jitter(jitter);
    network.topology(
        (one, other) -> twiceDelayNanos(machines.get(one).site(), machines.get(other).site()) / 2);
    network.loseWith((from, to) -> loss(machines.get(from).site(), machines.get(to).site()));
    network.countWith(
        (from, to, size) ->
            count(machines.get(from).site(), machines.get(to).site(), Traffic.CONTROL, size));
  }

  /** Sends a message, and returns the bytes that it puts on links between sites. */
  long send(Location from, Location to, Traffic kind, long payloadBytes, Runnable arrive) {
    long size = MESSAGE_BYTES + Math.round(payloadBytes * (1 + OVERHEAD));
    if (from.number() == to.number()) {
      after(delayNanos(from, to) + Math.round(size * LAN_NANOS_PER_BYTE), arrive);
      return 0;
    }
    boolean passes = loss(from, to) < 1;
    transmit(from, to, kind, size, 0, arrive);
    return passes ? size : 0;
  }

  private void transmit(
      Location from, Location to, Traffic kind, long size, int tries, Runnable arrive) {
    if (tries > 0 && arrive instanceof Withdrawable held && !held.wanted().getAsBoolean()) {
      return;
    }
    double loss = loss(from, to);
    if (loss > 0 && random.nextDouble() < loss) {
      if (tries + 1 < MAX_TRIES) {
        after(
            rttNanos(from, to) + (RETRANSMIT_NANOS << tries),
            () -> transmit(from, to, kind, size, tries + 1, arrive));
      }
      return;
    }
    count(from, to, kind, size);
    long delay = delayNanos(from, to);
    if (kind == Traffic.PING) {
      after(delay, arrive);
      return;
    }
    long begins = Math.max(simulation.nowNanos(), outFreeNanos[from.number()]);
    long sent =
        Math.max(occupy(outFreeNanos, from, size), occupyLink(from, to, begins, size, loss));
    EventQueue queue = simulation.queue();
    if (graph != null) {
      queue.at(sent + delay, arrive);
    } else {
      queue.at(
          begins + delay,
          () -> queue.at(Math.max(sent + delay, occupy(inFreeNanos, to, size)), arrive));
    }
  }

  /** Sends a datagram, which waits behind no message and is not sent again. */
  void sendDatagram(Location from, Location to, long size, Runnable arrive) {
    count(from, to, Traffic.CONTROL, size);
    if (random.nextDouble() >= loss(from, to)) {
      after(delayNanos(from, to), arrive);
    }
  }

  /** Like {@link #occupy}, for the rate that a link's own bandwidth and its loss allow. */
  private long occupyLink(Location from, Location to, long beginsNanos, long size, double loss) {
    double nanosPerByte = loss == 0 ? 0 : rttNanos(from, to) * Math.sqrt(loss) / LOSS_WINDOW_BYTES;
    Link.Quality link = linkInGraph(from, to);
    if (link != null) {
      long own = link.bitsPerSecond() == 0 ? Long.MAX_VALUE : link.bitsPerSecond();
      nanosPerByte = Math.max(nanosPerByte, 8e9 / Math.min(own, to.bitsPerSecond()));
    }
    if (nanosPerByte == 0) {
      return beginsNanos;
    }
    long passedNanos =
        (long) Math.min(1e18, Math.max(beginsNanos, freeNanos(from, to)) + size * nanosPerByte);
    linkFreeNanos.put(direction(from, to), passedNanos);
    return passedNanos;
  }

  private int direction(Location from, Location to) {
    return from.number() * outFreeNanos.length + to.number();
  }

  /** Returns the time until which a site is busy sending. */
  long freeNanos(Location site) {
    return outFreeNanos[site.number()];
  }

  /** Returns the time until which one direction of a link is busy. */
  long freeNanos(Location from, Location to) {
    return linkFreeNanos.getOrDefault(direction(from, to), 0L);
  }

  /** Returns the current round trip, without jitter and queues. */
  long rttNanos(Location one, Location other) {
    return (twiceDelayNanos(one, other) + twiceDelayNanos(other, one)) / 2;
  }

  private Link.@Nullable Quality linkInGraph(Location from, Location to) {
    return graph == null ? null : graph.between(from.number(), to.number());
  }

  /** Returns the sites to which a site has a link that passes packets now. */
  List<Location> neighbours(Location site) {
    List<Location> sites = layout.sites();
    return (graph == null
            ? sites.stream()
            : graph.neighbours(site.number()).stream().map(sites::get))
        .filter(other -> other.number() != site.number() && loss(site, other) < 1)
        .toList();
  }

  /** Queues bytes on one direction of an uplink, and returns the time at which they have passed. */
  private long occupy(long[] freeNanos, Location site, long size) {
    long begins = Math.max(simulation.nowNanos(), freeNanos[site.number()]);
    // The bound keeps the backlog of a hopeless link from overflowing.
    freeNanos[site.number()] = (long) Math.min(1e18, begins + size * 8e9 / site.bitsPerSecond());
    return freeNanos[site.number()];
  }

  private long delayNanos(Location from, Location to) {
    return Math.round(twiceDelayNanos(from, to) / 2.0 * (1 + jitter * random.nextDouble()));
  }

  /** Returns twice the current delay in one direction, without jitter and queues. */
  private long twiceDelayNanos(Location from, Location to) {
    int current = layout.periodAt(simulation.nowNanos() - startNanos);
    if (current != period) {
      period = current;
      roundTrips = layout.roundTrips(current);
    }
    Link.Quality link = linkInGraph(from, to);
    long nanos =
        link == null || link.rttNanos() == 0
            ? roundTrips[from.number()][to.number()]
            : layout.roundTripNanos(from, to, link.rttNanos() / 1e6);
    for (Delay delay : delays) {
      if (from.number() != to.number()
          && delay.from().get(from.number())
          && delay.to().get(to.number())) {
        nanos += 2 * delay.nanos();
      }
    }
    return nanos;
  }

  void beginDelay(Delay delay) {
    delays.add(delay);
  }

  void endDelay(Delay delay) {
    delays.remove(delay);
  }

  private void after(long nanos, Runnable action) {
    simulation.queue().at(simulation.nowNanos() + nanos, action);
  }

  /** Returns the share of packets that are lost between two sites; 1 if they have no link. */
  double loss(Location from, Location to) {
    if (from.number() == to.number()) {
      return 0;
    }
    Link.Quality link = linkInGraph(from, to);
    if (graph != null && link == null) {
      return 1;
    }
    double passing = link == null ? 1 : 1 - link.loss();
    for (Fault fault : faults) {
      passing *= fault.affects(from.number(), to.number()) ? 1 - fault.share() : 1;
    }
    return 1 - passing;
  }

  void begin(Fault fault) {
    faults.add(fault);
  }

  void end(Fault fault) {
    faults.remove(fault);
  }

  void count(Location from, Location to, Traffic kind, long size) {
    if (from.number() != to.number() && loss(from, to) < 1) {
      bytes[from.number()][slot(to, kind)] += size;
    }
  }

  @SuppressWarnings("EnumOrdinal") // The slots never leave this class.
  private static int slot(Location to, Traffic kind) {
    return to.number() * KINDS + (kind == Traffic.PING ? Traffic.CONTROL : kind).ordinal();
  }

  /** Forgets the traffic so far. */
  void resetCounts() {
    Stream.of(bytes).forEach(row -> Arrays.fill(row, 0));
  }

  /** Returns the traffic in one direction. */
  LinkTotal total(Location from, Location to, double pricePerGb) {
    long requests = bytes[from.number()][slot(to, Traffic.REQUEST)];
    long models = bytes[from.number()][slot(to, Traffic.MODEL)];
    long control = bytes[from.number()][slot(to, Traffic.CONTROL)];
    double cost = pricePerGb * (requests + models + control) / 1e9;
    return new LinkTotal(from.name(), to.name(), requests, models, control, cost);
  }

  /** Returns the bytes in both directions between a site and a named one, which may not exist. */
  long exchangedBytes(Location site, String name) {
    if (name.equals(SiteFacts.ALL_SITES)) {
      return layout.sites().stream()
          .filter(other -> other.number() != site.number())
          .mapToLong(other -> exchangedBytes(site, other.name()))
          .sum();
    }
    return layout
        .find(name)
        .map(other -> total(site, other, 0).bytes() + total(other, site, 0).bytes())
        .orElse(0L);
  }
}
