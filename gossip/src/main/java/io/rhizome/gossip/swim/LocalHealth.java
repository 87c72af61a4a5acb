// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

/**
 * The local health multiplier (A. Dadgar, J. Phillips, J. Currey, "Lifeguard: Local Health
 * Awareness for More Accurate Failure Detection", DSN-W 2018, section IV.A). A slow node misses
 * acks and would suspect healthy members, so a higher score lengthens its probe time-outs and
 * intervals. A score of 0 is healthy.
 *
 * <p>The score rises if a helper of a failed probe sends neither ack nor nack, if this node has to
 * refute a suspicion, or if a tick is late, as after a GC pause or CPU starvation. It falls with
 * each timely ack and, unlike in the paper, each timely nack. Otherwise the failed probes during a
 * partition, with some helpers on the other side, would slow detection for minutes.
 */
final class LocalHealth {
  private final int worst;
  private int score;

  /** Starts healthy. The maximum multiplier is {@code worst + 1}. */
  LocalHealth(int worst) {
    this.worst = worst;
  }

  /** Lowers the score by one. */
  void improve() {
    score = Math.max(0, score - 1);
  }

  /** Raises the score by {@code evidence}. */
  void degrade(int evidence) {
    score = Math.min(worst, score + evidence);
  }

  /** Scales a time-out or interval by the current multiplier. */
  long scale(long nanos) {
    return nanos * (score + 1);
  }
}
