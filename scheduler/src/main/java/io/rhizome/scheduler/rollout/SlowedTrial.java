// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import io.rhizome.scheduler.rollout.RolloutView.Host;

/**
 * The outcomes of one node's requests while a holder ran the new version on the CPU in place of its
 * GPU. Their latency and their time-outs may be that machine's fault, so they can pass a wave, but
 * fail it only by the model's own errors. Peers never get them. Not thread-safe.
 */
final class SlowedTrial {
  /** Requests still wait while the version moves to a GPU, and while its queue empties. */
  private static final long RECOVERY_NANOS = 60 * Rollout.ROUND_NANOS;

  private TrialSample sample = TrialSample.EMPTY;
  private long remainingNanos;

  /** Notes whether a holder for this node's site is slowed in this round. */
  void onRound(long elapsedNanos, boolean slowed) {
    remainingNanos = slowed ? RECOVERY_NANOS : Math.max(0, remainingNanos - elapsedNanos);
    if (remainingNanos == 0) {
      clear();
    }
  }

  /** Keeps the outcomes of a round that the machine may have caused, and returns the others. */
  TrialSample withhold(TrialSample round) {
    if (remainingNanos == 0) {
      return round;
    }
    sample = sample.plus(new TrialSample(0, round.baseline(), round.canary()));
    return new TrialSample(
        round.nanos(), VersionSample.EMPTY, VersionSample.EMPTY, round.agreement());
  }

  TrialSample sample() {
    return sample;
  }

  /** The part of the sample that can fail a wave. */
  TrialSample modelErrors(long trialNanos) {
    return new TrialSample(trialNanos, sample.baseline(), sample.canary().withoutSlowness());
  }

  void clear() {
    sample = TrialSample.EMPTY;
  }

  static String describe(Host holder, RolloutPlan plan) {
    return "version "
        + plan.to()
        + " fell back to the CPU on "
        + holder.name()
        + "; fix the cause that `rhizome status` names, or decide with `rhizome rollout complete`"
        + " or `revert`";
  }
}
