// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.link.DropReason;
import io.rhizome.simulator.link.Links;
import io.rhizome.simulator.link.Message;
import io.rhizome.simulator.link.Traffic;
import io.rhizome.simulator.mesh.MeshLayout.Location;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Collects the {@link MeshHistory} of a run. */
final class HistoryRecorder {
  /** Bounds the memory of each list to about 50 MB. */
  private static final int MAX_ROWS = 1_000_000;

  /** A run of more than this many seconds samples its queues less often than once a second. */
  private static final long MAX_SAMPLES = 1_000;

  private static final long SECOND_NANOS = 1_000_000_000L;

  private final Simulation simulation;
  private final List<Location> sites;
  private final long startNanos;
  private final long periodNanos;
  private final List<MeshHistory.QueueLength> queues = new ArrayList<>();
  private final List<MeshHistory.Drop> drops = new ArrayList<>();
  private long omitted;

  /** True once a link has changed or a node has crashed, which also leaves nodes without a path. */
  private boolean changed;

  private boolean warmUpTooShort;

  HistoryRecorder(Simulation simulation, MeshWorld world) {
    this.simulation = simulation;
    sites = world.layout().sites();
    startNanos = world.warmUp().toNanos();
    periodNanos =
        ((world.duration().toNanos() - 1) / SECOND_NANOS / MAX_SAMPLES + 1) * SECOND_NANOS;
  }

  /** Pings are left out, because nodes send them to find links that are down. */
  void onDropped(Message message, int to, DropReason reason) {
    warmUpTooShort |= reason == DropReason.NO_LINK && !changed && message.account().number() >= 0;
    if (nanos() >= 0 && message.kind() != Traffic.PING) {
      add(
          drops,
          new MeshHistory.Drop(
              nanos(),
              name(message.site()),
              to == message.site() ? "" : name(to),
              message.kind(),
              message.payloadBytes(),
              reason,
              message.account().number()));
    }
  }

  void onEnded(RequestResult request) {
    warmUpTooShort |=
        request.outcome() == RequestResult.Ending.UNAVAILABLE
            && !changed
            && request.arrivedNanos() >= 0;
  }

  /** Called when a link changes or a node crashes. */
  void onChange() {
    changed = true;
  }

  /** Samples all queues now, and then once a period. */
  void sampleQueues(MeshRun run) {
    // A link may have messages both in its own queue and in that of a router of next hops.
    Map<List<Integer>, long[]> sums = new LinkedHashMap<>();
    Links.QueueVisitor sum =
        (from, to, messages, bytes) -> {
          long[] queue = sums.computeIfAbsent(List.of(from, to), first -> new long[2]);
          queue[0] += messages;
          queue[1] += bytes;
        };
    run.links.visitQueues(sum);
    if (run.hops != null) {
      run.hops.visitQueues(sum);
    }
    sums.forEach((ends, queue) -> addMessages(ends.get(0), ends.get(1), (int) queue[0], queue[1]));
    run.nodes().forEach(this::addRequests);
    simulation.after(Duration.ofNanos(periodNanos), () -> sampleQueues(run));
  }

  private void addMessages(int from, int to, int length, long bytes) {
    MeshHistory.Place place =
        from == Links.ANY_SITE
            ? MeshHistory.Place.DOWNLINK
            : to == Links.ANY_SITE ? MeshHistory.Place.SITE : MeshHistory.Place.LINK;
    String site = name(from == Links.ANY_SITE ? to : from);
    String other = place == MeshHistory.Place.LINK ? name(to) : "";
    add(queues, new MeshHistory.QueueLength(nanos(), place, site, other, "", length, bytes));
  }

  private void addRequests(MeshNode node) {
    int length = node.waitingRequests();
    if (length > 0) {
      add(
          queues,
          new MeshHistory.QueueLength(
              nanos(),
              MeshHistory.Place.NODE,
              name(node.site()),
              "",
              node.machine.name(),
              length,
              0));
    }
  }

  private <T> void add(List<T> rows, T row) {
    if (rows.size() < MAX_ROWS) {
      rows.add(row);
    } else {
      omitted++;
    }
  }

  private String name(int site) {
    return sites.get(site).name();
  }

  private long nanos() {
    return simulation.nowNanos() - startNanos;
  }

  MeshHistory history() {
    return new MeshHistory(
        periodNanos, List.copyOf(queues), List.copyOf(drops), omitted, warmUpTooShort);
  }
}
