// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.graph.CurrentLinks;
import io.rhizome.simulator.graph.Link;
import io.rhizome.simulator.link.DropReason;
import io.rhizome.simulator.link.Message;
import io.rhizome.simulator.link.Traffic;
import io.rhizome.simulator.link.Wiring;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The links of a mesh scenario with their current faults, and the bytes that they have carried.
 *
 * <p>Without a graph, all sites have a link to each other, and share one downlink for all of them.
 * In a graph, only neighbours have a link, and a site receives on all its links at once.
 */
final class MeshWiring implements Wiring {
  private static final int KINDS = Traffic.values().length;

  private final Simulation simulation;
  private final MeshLayout layout;
  private final HistoryRecorder history;
  private final long[][] bytes;

  /** The number of lost messages, by the sites at the start and the end of a direction. */
  private final Map<List<Integer>, Long> losses = new LinkedHashMap<>();

  private final double[] siteNanosPerByte;
  private final List<Fault> faults = new ArrayList<>();
  private final List<Delay> delays = new ArrayList<>();
  private final long startNanos;

  /** Null if all sites have a link to each other. */
  private final @Nullable CurrentLinks graph;

  /** The number of the current matrix, and its round trips. */
  private int period;

  private long[][] roundTrips;

  /** Delays the messages from one group of sites to another. */
  record Delay(BitSet from, BitSet to, long nanos) {}

  /** Loses a share of the packets between two groups of sites, in both directions. */
  record Fault(BitSet sites, BitSet others, double share) {
    boolean affects(int one, int other) {
      return (sites.get(one) && others.get(other)) || (sites.get(other) && others.get(one));
    }
  }

  MeshWiring(
      Simulation simulation,
      MeshWorld world,
      @Nullable CurrentLinks graph,
      HistoryRecorder history) {
    this.simulation = simulation;
    this.layout = world.layout();
    this.graph = graph;
    this.history = history;
    startNanos = world.warmUp().toNanos();
    roundTrips = layout.roundTrips(0);
    int sites = layout.sites().size();
    bytes = new long[sites][sites * KINDS];
    siteNanosPerByte =
        layout.sites().stream().mapToDouble(site -> 8e9 / site.bitsPerSecond()).toArray();
  }

  @Override
  public long delayNanos(int from, int to) {
    int current = layout.periodAt(simulation.nowNanos() - startNanos);
    if (current != period) {
      period = current;
      roundTrips = layout.roundTrips(current);
    }
    Link.Quality link = linkInGraph(from, to);
    long roundTripNanos =
        link == null || link.rttNanos() == 0
            ? roundTrips[from][to]
            : layout.roundTripNanos(
                layout.sites().get(from), layout.sites().get(to), link.rttNanos() / 1e6);
    long nanos = roundTripNanos / 2;
    for (Delay delay : delays) {
      if (from != to && delay.from().get(from) && delay.to().get(to)) {
        nanos += delay.nanos();
      }
    }
    return nanos;
  }

  @Override
  public double loss(int from, int to) {
    if (from == to) {
      return 0;
    }
    Link.Quality link = linkInGraph(from, to);
    if (graph != null && link == null) {
      return 1;
    }
    double passing = link == null ? 1 : 1 - link.loss();
    for (Fault fault : faults) {
      passing *= fault.affects(from, to) ? 1 - fault.share() : 1;
    }
    return 1 - passing;
  }

  @Override
  public boolean isEverLinked(int from, int to) {
    return graph == null || graph.isEverLinked(from, to);
  }

  @Override
  public double uplinkNanosPerByte(int site) {
    return siteNanosPerByte[site];
  }

  @Override
  public double downlinkNanosPerByte(int site) {
    return graph == null ? siteNanosPerByte[site] : 0;
  }

  @Override
  public double linkNanosPerByte(int from, int to) {
    Link.Quality link = linkInGraph(from, to);
    return link == null
        ? 0
        : Math.max(
            siteNanosPerByte[to], link.bitsPerSecond() == 0 ? 0 : 8e9 / link.bitsPerSecond());
  }

  private Link.@Nullable Quality linkInGraph(int from, int to) {
    return graph == null ? null : graph.between(from, to);
  }

  /** Returns the sites to which a site has a link that passes packets now. */
  List<Location> neighbours(Location site) {
    List<Location> sites = layout.sites();
    return (graph == null
            ? sites.stream()
            : graph.neighbours(site.number()).stream().map(sites::get))
        .filter(other -> other.number() != site.number() && loss(site.number(), other.number()) < 1)
        .toList();
  }

  void begin(Delay delay) {
    delays.add(delay);
  }

  void begin(Fault fault) {
    faults.add(fault);
  }

  void end(Delay delay) {
    delays.remove(delay);
  }

  void end(Fault fault) {
    faults.remove(fault);
  }

  /** Leaves out the part of a message that has crossed before the end of the warm-up. */
  @Override
  public void onCarried(int from, int to, Traffic kind, long size, long sinceNanos) {
    long nowNanos = simulation.nowNanos();
    bytes[from][slot(to, kind)] +=
        sinceNanos < startNanos && startNanos < nowNanos
            ? (long) ((double) size * (nowNanos - startNanos) / (nowNanos - sinceNanos))
            : size;
  }

  @Override
  public void onLost(int from, int to) {
    losses.merge(List.of(from, to), 1L, Long::sum);
  }

  @Override
  public void onDropped(Message message, int to, DropReason reason) {
    history.onDropped(message, to, reason);
  }

  @SuppressWarnings("EnumOrdinal") // The slots never leave this class.
  private static int slot(int to, Traffic kind) {
    return to * KINDS + kind.ordinal();
  }

  /** Forgets the traffic so far. */
  void resetCounts() {
    Stream.of(bytes).forEach(row -> Arrays.fill(row, 0));
    losses.clear();
  }

  /** Returns the traffic in one direction. */
  LinkTotal total(Location from, Location to, double pricePerGb) {
    long requests = bytes[from.number()][slot(to.number(), Traffic.REQUEST)];
    long models = bytes[from.number()][slot(to.number(), Traffic.MODEL)];
    long control = bytes[from.number()][slot(to.number(), Traffic.CONTROL)];
    double cost = pricePerGb * (requests + models + control) / 1e9;
    long lost = losses.getOrDefault(List.of(from.number(), to.number()), 0L);
    return new LinkTotal(from.name(), to.name(), requests, models, control, cost, lost);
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
