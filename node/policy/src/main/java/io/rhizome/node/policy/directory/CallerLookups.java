// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.directory;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.enrollment.Enrollments;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Asks the directory for the enrollment of an unknown node that connects to a leaf. Thread-safe.
 */
final class CallerLookups {
  /** Bounds what strangers can make a leaf ask over its metered link. */
  static final int MAX_MISSES = 64;

  private static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final int MAX_RUNNING = 32;
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  private final Supplier<Enrollments> enrollments;
  private final Supplier<Set<NodeId>> kept;
  private final Function<NodeId, CompletableFuture<?>> directory;
  private final LongSupplier nanoClock;
  private final Map<NodeId, CompletableFuture<Void>> running = new HashMap<>();
  private long period;
  private int misses;

  CallerLookups(
      Supplier<Enrollments> enrollments,
      Supplier<Set<NodeId>> kept,
      Function<NodeId, CompletableFuture<?>> directory,
      LongSupplier nanoClock) {
    this.enrollments = enrollments;
    this.kept = kept;
    this.directory = directory;
    this.nanoClock = nanoClock;
  }

  /** Completes once the caller is known, or will not become so. Never fails, and does not block. */
  CompletableFuture<Void> find(NodeId caller) {
    Enrollments now = enrollments.get();
    if (now.mayBeFarNode(caller)) {
      return ask(caller);
    }
    if (now.isLearned(caller) && !kept.get().contains(caller)) {
      var _ = ask(caller); // Only an operator's list has it, and the connection may outlast that.
    }
    return DONE;
  }

  private CompletableFuture<Void> ask(NodeId caller) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    synchronized (this) {
      long now = nanoClock.getAsLong() / PERIOD_NANOS;
      misses = now == period ? misses : 0;
      period = now;
      if (running.containsKey(caller) || misses >= MAX_MISSES || running.size() >= MAX_RUNNING) {
        return running.getOrDefault(caller, DONE);
      }
      running.put(caller, result);
    }
    var _ =
        directory
            .apply(caller)
            .whenComplete((answer, failure) -> {
              onEnd(caller, failure == null && !enrollments.get().isNode(caller));
              result.complete(null);
            });
    return result;
  }

  private synchronized void onEnd(NodeId caller, boolean missed) {
    running.remove(caller);
    misses += missed ? 1 : 0;
  }
}
