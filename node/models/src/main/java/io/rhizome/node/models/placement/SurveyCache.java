// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.Replica;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The last reports of the nodes behind metered links, so that watching placement does not keep
 * asking them. A report is reused until its node advertises something else, or for ten minutes.
 * Thread-safe; does not block.
 */
final class SurveyCache {
  private static final long MAX_AGE_NANOS = TimeUnit.MINUTES.toNanos(10);

  /**
   * A report that tells of a load changes without gossip, and a failed call may succeed next time.
   */
  private static final long UNSETTLED_AGE_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** The most calls that one survey starts. A larger fleet takes several surveys. */
  static final int MAX_CALLS = 128;

  private final Function<NodeId, CompletableFuture<NodeReport>> call;
  private final Map<NodeId, Entry> entries = new HashMap<>();

  private record Entry(NodeState state, long askedNanos, CompletableFuture<NodeReport> report) {
    boolean isCurrent(Member member, long nowNanos) {
      boolean settled =
          report.isDone()
              && !report.isCompletedExceptionally()
              && report.join().replicas().stream()
                  .noneMatch(copy -> copy.state() == Replica.State.LOADING);
      return state.equals(member.state())
          && nowNanos - askedNanos < (settled ? MAX_AGE_NANOS : UNSETTLED_AGE_NANOS);
    }
  }

  SurveyCache(Function<NodeId, CompletableFuture<NodeReport>> call) {
    this.call = call;
  }

  /**
   * Returns the reports of these members, and forgets all others. Those that were never asked go
   * first.
   */
  synchronized Map<NodeId, CompletableFuture<NodeReport>> reports(
      List<Member> members, long nowNanos) {
    entries.keySet().retainAll(members.stream().map(Member::id).collect(Collectors.toSet()));
    members.stream()
        .filter(member ->
            Optional.ofNullable(entries.get(member.id()))
                .filter(last -> last.isCurrent(member, nowNanos))
                .isEmpty())
        .sorted(Comparator.comparingLong(member -> -ageNanos(member.id(), nowNanos)))
        .limit(MAX_CALLS)
        .toList()
        .forEach(member ->
            entries.put(member.id(), new Entry(member.state(), nowNanos, call.apply(member.id()))));
    Map<NodeId, CompletableFuture<NodeReport>> reports = new HashMap<>();
    for (Member member : members) {
      Entry entry = entries.get(member.id());
      if (entry != null && entry.state().equals(member.state())) {
        reports.put(member.id(), entry.report());
      }
    }
    return reports;
  }

  private long ageNanos(NodeId node, long nowNanos) {
    Entry entry = entries.get(node);
    return entry == null ? Long.MAX_VALUE : nowNanos - entry.askedNanos();
  }
}
