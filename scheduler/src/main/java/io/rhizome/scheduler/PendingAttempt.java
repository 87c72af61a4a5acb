// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.RouteDecision.Action;
import org.jspecify.annotations.Nullable;

/** An unfinished attempt of a {@link Dispatch}, with its time-out. Not thread-safe. */
final class PendingAttempt {
  /** An attempt may take the holder's queue time plus this many service times. */
  private static final int RUNS_ALLOWED = 3;

  final int number;
  final NodeId holder;

  /** The relay to the holder; null for a direct attempt. */
  final @Nullable NodeId relay;

  /** True if the holder must load the model first. */
  final boolean cold;

  final long sentNanos;

  /** The allowed duration, excluding queue time; {@link Long#MAX_VALUE} if unlimited. */
  final long allowedNanos;

  /** The expected run time at the holder; 0 if it is unknown. */
  long runNanos;

  /** The time at which the attempt times out. */
  long timeoutNanos;

  /** True once its path has stalled. It may still be answered, on that path or another. */
  boolean stalled;

  /** True if it began together with the first attempt, as the router's backup. */
  boolean backup;

  PendingAttempt(
      int number, Action action, NodeId self, boolean cold, long sentNanos, long allowedNanos) {
    Action.Forward forward = action instanceof Action.Forward there ? there : null;
    this.number = number;
    this.holder = forward == null ? self : forward.holder();
    this.relay = forward == null || forward.target() == null ? null : forward.to();
    this.cold = cold;
    this.sentNanos = sentNanos;
    this.allowedNanos = allowedNanos;
  }

  /**
   * Returns the duration justified by a load report received since the attempt was sent, or 0
   * without one. Distinguishes a busy holder from a hung one.
   */
  long expectedNanos(ClusterView view) {
    NodeView there = holderIfReported(view);
    return there == null
        ? 0
        : there.load().queueNanos() + RUNS_ALLOWED * there.load().serviceNanos();
  }

  /** Returns the holder if it has reported its load since the attempt was sent, else null. */
  @Nullable NodeView holderIfReported(ClusterView view) {
    return view.node(holder)
        .filter(node -> node.loadAgeNanos() <= view.nowNanos() - sentNanos)
        .orElse(null);
  }
}
