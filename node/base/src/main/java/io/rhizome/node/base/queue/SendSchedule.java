// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.queue;

import io.rhizome.gossip.Backoff;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * Decides which records of a queue are sent next, and when. Records are named by their sequence
 * numbers, and time is an argument. Not thread-safe.
 *
 * <p>A refusal does not tell whether the record or the receiver is at fault: a wrong address often
 * answers 400 to everything. So a record is given up only if the receiver accepts a later record,
 * called a probe, and then refuses it again. Until then nothing leaves the queue.
 *
 * <pre>
 * sent             receipt   next
 * oldest records   accepted  they are removed
 * several          refused   they are sent one by one
 * the oldest       refused   it is given up if a later one was accepted; else a probe follows
 * a probe          refused   the next probe; after three, a pause and the oldest again
 * a probe          accepted  the records before it are sent one by one
 * any              failed    a pause, then the oldest again
 * </pre>
 *
 * <p>Each series of probes goes on where the last one ended, so all records get their turn.
 */
final class SendSchedule {
  /** The bound on a pause that a receiver asks for, so that a wrong header does little harm. */
  static final Duration MAX_REQUESTED_PAUSE = Duration.ofMinutes(5);

  private static final int PROBES_IN_SERIES = 3;
  private static final long NONE = -1;

  /** The fate of the records of a message. */
  enum Verdict {
    KEEP,
    REMOVE,
    /** The record is removed, although the receiver has not taken it. */
    GIVE_UP
  }

  private final Backoff backoffNanos;
  private long retryNanos;
  private long receiptNanos;
  private long pauseNanos;
  private long requestedPauseNanos;

  /** The records up to this one are sent one by one. */
  private long lastSingle = NONE;

  private long lastProbe = NONE;
  private int probesLeft;

  /** The probe that the receiver accepted. It stays in the queue until it is the oldest record. */
  private long acceptedProbe = NONE;

  /** Creates a schedule whose pause doubles with each failure in a row, between these limits. */
  SendSchedule(Duration firstRetry, Duration maxRetry) {
    backoffNanos = new Backoff(firstRetry.toNanos(), maxRetry.toNanos());
  }

  /** The time until the next message may leave. */
  long waitNanos(long nowNanos) {
    return remaining(Math.max(pauseNanos, requestedPauseNanos), nowNanos);
  }

  /** The part of {@link #waitNanos} that the latest receipt asked for. */
  long requestedWaitNanos(long nowNanos) {
    return remaining(requestedPauseNanos, nowNanos);
  }

  private long remaining(long durationNanos, long nowNanos) {
    long passed = nowNanos - receiptNanos;
    // A clock that is set back ends the pause.
    return passed < 0 ? 0 : Math.max(0, durationNanos - passed);
  }

  /** The record whose successor is the next probe; empty if the oldest records are next. */
  OptionalLong probeAfter() {
    return probesLeft > 0 ? OptionalLong.of(lastProbe) : OptionalLong.empty();
  }

  boolean isSentAlone(long sequence) {
    return sequence <= lastSingle;
  }

  boolean isDelivered(long sequence) {
    return sequence == acceptedProbe;
  }

  /** Takes the receipt for the oldest records, from {@code first} to {@code last}. */
  Verdict onReceipt(long first, long last, Receipt receipt, long nowNanos) {
    notePause(receipt, nowNanos);
    return switch (receipt.outcome()) {
      case ACCEPTED, SKIPPED -> {
        retryNanos = 0;
        lastProbe = NONE;
        yield Verdict.REMOVE;
      }
      case REFUSED -> onRefused(first, last);
      case FAILED -> {
        backOff();
        yield Verdict.KEEP;
      }
    };
  }

  private Verdict onRefused(long first, long last) {
    lastSingle = Math.max(lastSingle, last);
    if (first == last && first < acceptedProbe) {
      return Verdict.GIVE_UP;
    }
    if (first == last) {
      lastProbe = Math.max(lastProbe, first);
      probesLeft = PROBES_IN_SERIES;
    }
    return Verdict.KEEP;
  }

  void onProbeReceipt(long sequence, Receipt receipt, long nowNanos) {
    notePause(receipt, nowNanos);
    if (receipt.outcome() == Receipt.Outcome.FAILED) {
      backOff();
      return;
    }
    lastProbe = sequence;
    if (receipt.isAccepted()) {
      acceptedProbe = sequence;
      lastSingle = Math.max(lastSingle, sequence);
      probesLeft = 0;
      retryNanos = 0;
    } else if (--probesLeft == 0) {
      backOff();
    }
  }

  /** Ends a series of probes that has reached the end of the queue. */
  void onNoProbe(long nowNanos) {
    lastProbe = NONE;
    onFailure(nowNanos);
  }

  /** Takes a failure without a receipt, such as one of the disk. */
  void onFailure(long nowNanos) {
    receiptNanos = nowNanos;
    requestedPauseNanos = 0;
    backOff();
  }

  private void notePause(Receipt receipt, long nowNanos) {
    receiptNanos = nowNanos;
    pauseNanos = 0;
    requestedPauseNanos =
        (receipt.pause().compareTo(MAX_REQUESTED_PAUSE) < 0 ? receipt.pause() : MAX_REQUESTED_PAUSE)
            .toNanos();
  }

  private void backOff() {
    probesLeft = 0;
    retryNanos = backoffNanos.next(retryNanos);
    pauseNanos = retryNanos;
  }
}
