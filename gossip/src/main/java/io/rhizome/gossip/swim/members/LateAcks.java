// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * Tells a slow link from a member that was suspended, and answers its old pings when it wakes. A
 * very late ack counts as a round trip only if its ping was sent after another very late ack had
 * come. Of the acks that follow a shorter pause together, only the first counts.
 */
public final class LateAcks {
  /** An ack is very late after this time plus two known round trips. */
  private static final long LATE_NANOS = TimeUnit.SECONDS.toNanos(4);

  /** An ack may begin a backlog after this time plus two known round trips. */
  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** The time in which a member that wakes answers its old pings. */
  private static final long BACKLOG_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private boolean hadBacklog;
  private long backlogSinceNanos;
  private boolean lastWasLate;

  /** The arrival of the first very late ack that answered the latest group of pings. */
  private long lateSinceNanos;

  /**
   * Notes an ack, and returns the round trip that it shows, if any. That is at most the limit for a
   * timely ack, because the member may have been suspended again.
   *
   * @param knownNanos the smoothed round trip; negative if there is none
   */
  public OptionalLong sample(long sentNanos, long nowNanos, long knownNanos) {
    if (hadBacklog
        && sentNanos - backlogSinceNanos < 0
        && nowNanos - backlogSinceNanos < BACKLOG_NANOS) {
      return OptionalLong.empty();
    }
    if (knownNanos >= 0 && nowNanos - sentNanos > SLOW_NANOS + 2 * knownNanos) {
      hadBacklog = true;
      backlogSinceNanos = nowNanos;
    }
    long limitNanos = LATE_NANOS + 2 * Math.max(0, knownNanos);
    boolean followsLate = lastWasLate;
    if (followsLate && sentNanos - lateSinceNanos < 0 && nowNanos - sentNanos > limitNanos) {
      return OptionalLong.empty();
    }
    lastWasLate = nowNanos - sentNanos > limitNanos;
    if (!lastWasLate) {
      return OptionalLong.of(nowNanos - sentNanos);
    }
    lateSinceNanos = nowNanos;
    return followsLate ? OptionalLong.of(limitNanos) : OptionalLong.empty();
  }
}
