// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import io.rhizome.gossip.Backoff;
import io.rhizome.scheduler.rollout.RolloutProgress.Phase;
import io.rhizome.scheduler.rollout.RolloutView.Host;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides which versions one node loads and unloads for a rollout, one at a time. The nodes of
 * later waves fetch the new version with the first, so that all share one download. Not
 * thread-safe.
 */
public final class RolloutCopies {
  /** The time for other nodes to learn of the verdict and of the copy that replaces another. */
  private static final long DRAIN_NANOS = 10_000_000_000L;

  private static final Backoff RETRY_NANOS = new Backoff(2_000_000_000L, 300_000_000_000L);

  private final RolloutPlan plan;
  private @Nullable Operation running;
  private boolean fetchedAhead;
  private boolean servedWinner;
  private long retryNanos;
  private long endedNanos;
  private @Nullable Drain drain;

  /** An operation on this node's copy of a version. */
  public record Operation(Kind kind, long version) {
    /** What happens to the copy. */
    public enum Kind {
      /** Only stores the files. It is tried once, since the load fetches what is missing. */
      FETCH,
      LOAD,
      UNLOAD
    }
  }

  private record Drain(long version, long sinceNanos) {}

  RolloutCopies(RolloutPlan plan) {
    this.plan = plan;
  }

  Optional<Operation> next(long nowNanos, RolloutProgress progress, RolloutView view) {
    if (running != null || (retryNanos > 0 && nowNanos - endedNanos < retryNanos)) {
      return Optional.empty();
    }
    Optional<Operation> next =
        progress.phase() == Phase.RUNNING
            ? prepareTrial(progress, view)
            : applyVerdict(nowNanos, progress.phase() == Phase.COMPLETED, view);
    running = next.orElse(null);
    return next;
  }

  void onEnded(long nowNanos, boolean succeeded) {
    boolean wasFetch = running != null && running.kind() == Operation.Kind.FETCH;
    fetchedAhead |= wasFetch;
    running = null;
    endedNanos = nowNanos;
    retryNanos = succeeded || wasFetch ? 0 : RETRY_NANOS.next(retryNanos);
  }

  private Optional<Operation> prepareTrial(RolloutProgress progress, RolloutView view) {
    Host self = view.self();
    if (self.serves(plan.to())) {
      return view.isServed(plan.from()) ? Optional.empty() : load(plan.from(), view);
    }
    // A site that never had a copy needs those of the others. A site that lost its copies does not
    // count, because the new version may have crashed its nodes.
    Set<String> hosts = new TreeSet<>(plan.selected().isEmpty() ? List.of() : view.hostSites(plan));
    hosts.removeIf(site -> !plan.selected().contains(plan.waveOf(site)));
    hosts.addAll(progress.hostSites());
    boolean needed =
        view.sites().stream()
            .filter(site -> plan.hasBegun(site, progress))
            .anyMatch(site -> site.equals(self.site()) || !hosts.contains(site));
    if (!self.serves(plan.from())) {
      return Optional.empty();
    }
    if (needed) {
      return load(plan.to(), view);
    }
    return !fetchedAhead && view.isStored(plan.to()) && !self.stored().contains(plan.to())
        ? Optional.of(new Operation(Operation.Kind.FETCH, plan.to()))
        : Optional.empty();
  }

  private Optional<Operation> applyVerdict(long nowNanos, boolean completed, RolloutView view) {
    long winner = completed ? plan.to() : plan.from();
    long loser = completed ? plan.from() : plan.to();
    Host self = view.self();
    servedWinner |= self.serves(winner);
    if (!self.serves(loser) || view.retained().contains(loser)) {
      drain = null;
      return missedRollouts(winner, view) ? load(winner, view) : Optional.empty();
    }
    if (!view.isServed(winner)) {
      drain = null;
      return load(winner, view);
    }
    if (drain == null || drain.version() != loser) {
      // The node that a reverted version was pushed to need not have served the old one.
      // A drained node loads nothing, so it would keep the loser for ever.
      if (!self.serves(winner)
          && !view.givesUpModel()
          && (completed || self.stored().contains(winner))) {
        return load(winner, view);
      }
      drain = new Drain(loser, nowNanos);
    }
    return nowNanos - drain.sinceNanos() < DRAIN_NANOS
        ? Optional.empty()
        : Optional.of(new Operation(Operation.Kind.UNLOAD, loser));
  }

  /**
   * True if this node still serves a version from before the winner. Stored files of the winner may
   * have been fetched ahead. They are loaded only once, because placement or an operator may unload
   * them on purpose.
   */
  private boolean missedRollouts(long winner, RolloutView view) {
    boolean stored = view.self().stored().contains(winner);
    return view.self().served().stream()
        .filter(version -> version < winner)
        .anyMatch(version -> !stored || !(servedWinner || view.retained().contains(version)));
  }

  private static Optional<Operation> load(long version, RolloutView view) {
    return view.isStored(version)
        ? Optional.of(new Operation(Operation.Kind.LOAD, version))
        : Optional.empty();
  }
}
