// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import io.rhizome.scheduler.rollout.RolloutProgress.Phase;
import io.rhizome.scheduler.rollout.RolloutView.Host;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decides which versions one node loads and unloads for a rollout, one at a time. Not thread-safe.
 */
public final class RolloutCopies {
  /** The time for other nodes to learn of the verdict and of the copy that replaces another. */
  private static final long DRAIN_NANOS = 10_000_000_000L;

  private static final long MIN_RETRY_NANOS = 2_000_000_000L;
  private static final long MAX_RETRY_NANOS = 300_000_000_000L;

  private final RolloutPlan plan;
  private boolean busy;
  private long retryNanos;
  private long endedNanos;
  private @Nullable Drain drain;

  /** A load or an unload of a version on this node. */
  public record Operation(boolean load, long version) {}

  private record Drain(long version, long sinceNanos) {}

  RolloutCopies(RolloutPlan plan) {
    this.plan = plan;
  }

  Optional<Operation> next(long nowNanos, RolloutProgress progress, RolloutView view) {
    if (busy || (retryNanos > 0 && nowNanos - endedNanos < retryNanos)) {
      return Optional.empty();
    }
    Optional<Operation> next =
        progress.phase() == Phase.RUNNING
            ? prepareTrial(progress, view)
            : applyVerdict(nowNanos, progress.phase() == Phase.COMPLETED, view);
    busy = next.isPresent();
    return next;
  }

  void onEnded(long nowNanos, boolean succeeded) {
    busy = false;
    endedNanos = nowNanos;
    retryNanos =
        succeeded ? 0 : Math.min(MAX_RETRY_NANOS, Math.max(MIN_RETRY_NANOS, 2 * retryNanos));
  }

  private Optional<Operation> prepareTrial(RolloutProgress progress, RolloutView view) {
    Host self = view.self();
    if (self.serves(plan.to())) {
      return view.isServed(plan.from()) ? Optional.empty() : load(plan.from(), view);
    }
    // A site that never had a copy needs those of the others. A site that lost its copies does not
    // count, because the new version may have crashed its nodes.
    boolean needed =
        view.sites().stream()
            .filter(site -> plan.waveOf(site) <= progress.wave())
            .anyMatch(site -> site.equals(self.site()) || !progress.hostSites().contains(site));
    return needed && self.serves(plan.from()) ? load(plan.to(), view) : Optional.empty();
  }

  private Optional<Operation> applyVerdict(long nowNanos, boolean completed, RolloutView view) {
    long winner = completed ? plan.to() : plan.from();
    long loser = completed ? plan.from() : plan.to();
    Host self = view.self();
    if (!self.serves(loser) || view.retained().contains(loser)) {
      drain = null;
      boolean missedRollouts =
          !self.stored().contains(winner)
              && self.served().stream().anyMatch(version -> version < winner);
      return missedRollouts ? load(winner, view) : Optional.empty();
    }
    if (!view.isServed(winner)) {
      drain = null;
      return load(winner, view);
    }
    if (drain == null || drain.version() != loser) {
      // The node that a reverted version was pushed to need not have served the old one.
      if (!self.serves(winner) && (completed || self.stored().contains(winner))) {
        return load(winner, view);
      }
      drain = new Drain(loser, nowNanos);
    }
    return nowNanos - drain.sinceNanos() < DRAIN_NANOS
        ? Optional.empty()
        : Optional.of(new Operation(false, loser));
  }

  private static Optional<Operation> load(long version, RolloutView view) {
    return view.isStored(version) ? Optional.of(new Operation(true, version)) : Optional.empty();
  }
}
