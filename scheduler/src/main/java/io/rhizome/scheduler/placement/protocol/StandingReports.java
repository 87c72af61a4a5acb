// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement.protocol;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.NodeResources;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.Shards;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Decides when a node repeats a standing report. Its owner keeps it, so the node repeats it only if
 * it has changed, if the owner asks, or as a rare heartbeat. Not thread-safe.
 */
final class StandingReports {
  /** The rounds between reports during a load, which {@code CrashGuard} must keep hearing of. */
  private static final int LOADING_ROUNDS = 10;

  /** The least rounds between reports that differ only in measurements. */
  private static final int MEASURED_ROUNDS = 30;

  /** The share by which a measurement must move to count as a change. */
  private static final double TOLERANCE = 0.25;

  /** Smaller changes of requests a second or of busy cores are noise. */
  private static final double MIN_RATE_CHANGE = 0.1;

  /** Covers a report's way, its time as a fresh one, and the way of an intent that counts on it. */
  private static final int COUNTED_ROUNDS = 4 * PlacementTiming.STANDING_FRESH_ROUNDS;

  private final Map<NodeId, Kept> kept = new LinkedHashMap<>();

  /** The round in which each shard was last reported to each owner across a metered link. */
  private final Map<Reported, Long> sent = new LinkedHashMap<>();

  private record Kept(PlacementAgent.Call call, int ownerEpoch, long round) {}

  private record Reported(NodeId owner, int shard) {}

  /** True unless the owner keeps a report that is as good as this one. */
  boolean isDue(long round, PlacementAgent.Call call, int ownerEpoch) {
    Kept last = kept.get(call.owner());
    if (last == null
        || last.ownerEpoch() != ownerEpoch
        || last.call().term() != call.term()
        || !last.call().shards().equals(call.shards())
        || !facts(last.call().report()).equals(facts(call.report()))) {
      return true;
    }
    long age = round - last.round();
    return age >= call.term().repeatRounds
        || (age >= LOADING_ROUNDS && knowsOfALoad(call.report()))
        || (age >= MEASURED_ROUNDS && hasDrifted(last.call().report(), call.report()));
  }

  /** The parts of a report that are no measurements. */
  static List<Object> facts(NodeReport report) {
    return List.of(
        report.draining(),
        report.copies(),
        report.jobs(),
        report.resources().freeSlots(),
        report.replicas().stream()
            .map(copy -> List.of(copy.key(), copy.state(), copy.pinned(), copy.failure()))
            .toList());
  }

  static boolean knowsOfALoad(NodeReport report) {
    return report.replicas().stream().anyMatch(copy -> copy.state() == Replica.State.LOADING)
        || report.history().attempts().stream().anyMatch(attempt -> !attempt.crashed());
  }

  private static boolean hasDrifted(NodeReport old, NodeReport now) {
    NodeResources had = old.resources();
    NodeResources has = now.resources();
    return differs(had.freeMemoryBytes(), has.freeMemoryBytes())
        || differs(had.evictableBytes(), has.evictableBytes())
        || differs(had.freeGpuBytes(), has.freeGpuBytes())
        || differs(had.freeDiskBytes(), has.freeDiskBytes())
        || differs(had.watts(), has.watts())
        || differs(old.busyCores(), now.busyCores())
        || Stream.concat(old.demand().keySet().stream(), now.demand().keySet().stream())
            .anyMatch(key ->
                differs(old.demand().getOrDefault(key, 0.0), now.demand().getOrDefault(key, 0.0)));
  }

  private static boolean differs(Number one, Number other) {
    double low = Math.min(one.doubleValue(), other.doubleValue());
    double high = Math.max(one.doubleValue(), other.doubleValue());
    return high - low > Math.max(MIN_RATE_CHANGE, TOLERANCE * high);
  }

  void onSent(long round, PlacementAgent.Call call) {
    for (int shard = 0; shard < Shards.COUNT; shard++) {
      if (call.term() == ReportTerm.METERED && call.shards().has(shard)) {
        sent.put(new Reported(call.owner(), shard), round);
      }
    }
  }

  /** Notes that an owner keeps this report. */
  void onKept(long round, PlacementAgent.Call call, int ownerEpoch) {
    kept.put(call.owner(), new Kept(call, ownerEpoch, round));
  }

  /** The owners that keep a report of this node's rest. */
  List<NodeId> restingOwners() {
    return kept.values().stream()
        .map(Kept::call)
        .filter(call -> call.term() == ReportTerm.RESTING)
        .map(PlacementAgent.Call::owner)
        .toList();
  }

  /** Makes the next report to an owner due. */
  void forget(NodeId owner) {
    kept.remove(owner);
  }

  /** Forgets what no longer matters. Call once a round. */
  void onRound(long round, Collection<NodeId> owners) {
    kept.keySet().retainAll(owners);
    sent.values().removeIf(at -> round - at > COUNTED_ROUNDS);
  }

  /** True if a former owner of the shard may still count on this node's copies. */
  boolean isCountedByAnother(NodeId owner, int shard) {
    return sent.keySet().stream().anyMatch(to -> to.shard() == shard && !to.owner().equals(owner));
  }
}
