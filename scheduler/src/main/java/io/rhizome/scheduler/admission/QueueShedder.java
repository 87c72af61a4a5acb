// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

/**
 * Finds out whether one kind of request overloads the queue of {@link Admission}, and then bounds
 * its wait. Otherwise each request would start just before its client leaves, and the queue would
 * take long to drain after a spike.
 *
 * <p><b>Evidence.</b> As in CoDel, the least delay of a whole interval must exceed a target. That
 * is not enough here: thirty patient clients of an engine with one slot form a standing queue, and
 * all get their answers. An interval is therefore <i>overloaded</i> only if the queue also lost
 * requests in it. Either it had no room or no time for them, or a quarter of the clients left. An
 * interval lasts at least {@value #INTERVAL_NANOS} ns and {@value #MIN_EVENTS} events.
 *
 * <pre>
 * state     event                                               next
 * CALM      an overloaded interval                              LOSING
 * LOSING    another overloaded interval, and the losses go on   SHEDDING
 * LOSING    an interval that is not overloaded                  CALM
 * SHEDDING  nothing was shed for a period                       CALM
 * SHEDDING  a quarter of a period's requests found a free slot  CALM
 * </pre>
 *
 * <p><b>Shedding.</b> The longest wait is an eighth of the delay at which requests were lost, but
 * at least {@value #MIN_DELAY_NANOS} ns. For example, clients that leave after 4 s wait for at most
 * 0.5 s. A period lasts eight such waits.
 *
 * <p>Not thread-safe.
 */
final class QueueShedder {
  /** A shorter queue could run empty during a pause of a sender, and leave no batches. */
  static final long MIN_DELAY_NANOS = 100_000_000L;

  private static final long INTERVAL_NANOS = 500_000_000L;
  private static final int MIN_EVENTS = 8;
  private static final int MIN_LOSSES = 3;

  /** Losses within this time may have one cause, such as a stopped program, in two intervals. */
  private static final long ONE_CAUSE_NANOS = INTERVAL_NANOS / 2;

  /** A wrong end of shedding costs seconds of goodput, so it takes more evidence than a start. */
  private static final int MIN_EVENTS_TO_END = 32;

  /** At 80% load, a queue takes five times its delay to drain. */
  private static final int PART_OF_LOST_DELAY = 8;

  private static final int QUARTER = 4;

  private State state = State.CALM;
  private long maxWaitNanos;
  private long lastShedNanos;
  private boolean clientsLeave;
  private Counts counts;
  private long losingSinceNanos;

  /** If LOSING, the losses that came over {@value #ONE_CAUSE_NANOS} ns after that state began. */
  private int laterLosses;

  private enum State {
    CALM,
    LOSING,
    SHEDDING
  }

  /** The events of one interval or period. */
  private static final class Counts {
    final long beganNanos;
    int events;
    int startedAtOnce;
    int overflowed;
    int abandoned;
    long leastDelayNanos = Long.MAX_VALUE;
    double sumOfLostDelays;

    Counts(long beganNanos) {
      this.beganNanos = beganNanos;
    }

    boolean losesClients() {
      return abandoned >= MIN_LOSSES && QUARTER * abandoned >= events;
    }

    boolean isOverloaded() {
      return leastDelayNanos > MIN_DELAY_NANOS && (overflowed >= MIN_LOSSES || losesClients());
    }
  }

  QueueShedder(long nowNanos) {
    counts = new Counts(nowNanos);
  }

  /** Returns whether requests are being shed. */
  boolean isShedding(long nowNanos) {
    if (state == State.SHEDDING && nowNanos - lastShedNanos >= periodNanos()) {
      enter(State.CALM, nowNanos);
    }
    return state == State.SHEDDING;
  }

  /** Returns whether a new request that would wait this long must be rejected. */
  boolean isTooLong(long nowNanos, long waitNanos) {
    return isShedding(nowNanos) && waitNanos > maxWaitNanos;
  }

  /** Returns whether a request has waited so long that its client is likely to leave. */
  boolean isStale(long nowNanos, long waitedNanos) {
    return clientsLeave && isTooLong(nowNanos, waitedNanos / 2);
  }

  /** Records a request that starts after this wait, which is 0 if it found a free slot. */
  void onStart(long nowNanos, long waitedNanos) {
    counts.leastDelayNanos = Math.min(counts.leastDelayNanos, waitedNanos);
    counts.startedAtOnce += waitedNanos == 0 ? 1 : 0;
    onEvent(nowNanos);
  }

  /** Records a request for which the queue had no room or no time, with its expected wait. */
  void onOverflow(long nowNanos, long waitNanos) {
    if (waitNanos > MIN_DELAY_NANOS) {
      counts.overflowed++;
      onLoss(nowNanos, waitNanos);
    }
    onEvent(nowNanos);
  }

  /** Records a request that its client gave up this long after it had arrived. */
  void onAbandoned(long nowNanos, long patienceNanos) {
    if (patienceNanos > MIN_DELAY_NANOS) {
      counts.abandoned++;
      onLoss(nowNanos, patienceNanos);
      clientsLeave |= state == State.SHEDDING && counts.abandoned >= MIN_LOSSES;
    }
    onEvent(nowNanos);
  }

  /** Records a request that was rejected because it would wait too long, or was stale. */
  void onShed(long nowNanos) {
    lastShedNanos = nowNanos;
    onEvent(nowNanos);
  }

  private void onLoss(long nowNanos, long delayNanos) {
    counts.sumOfLostDelays += (double) delayNanos;
    if (state == State.LOSING && nowNanos - losingSinceNanos > ONE_CAUSE_NANOS) {
      laterLosses++;
    }
  }

  private void onEvent(long nowNanos) {
    counts.events++;
    long elapsedNanos = nowNanos - counts.beganNanos;
    if (state != State.SHEDDING) {
      if (elapsedNanos >= INTERVAL_NANOS && counts.events >= MIN_EVENTS) {
        endInterval(nowNanos);
      }
    } else if (elapsedNanos >= periodNanos() && counts.events >= MIN_EVENTS_TO_END) {
      enter(QUARTER * counts.startedAtOnce >= counts.events ? State.CALM : state, nowNanos);
    }
  }

  private void endInterval(long nowNanos) {
    if (!counts.isOverloaded()) {
      enter(State.CALM, nowNanos);
    } else if (state == State.CALM) {
      losingSinceNanos = nowNanos;
      laterLosses = 0;
      enter(State.LOSING, nowNanos);
    } else if (laterLosses < MIN_LOSSES) {
      enter(State.LOSING, nowNanos);
    } else {
      double lostNanos = counts.sumOfLostDelays / (counts.overflowed + counts.abandoned);
      maxWaitNanos = Math.max(MIN_DELAY_NANOS, (long) lostNanos / PART_OF_LOST_DELAY);
      clientsLeave = counts.losesClients();
      lastShedNanos = nowNanos;
      enter(State.SHEDDING, nowNanos);
    }
  }

  private void enter(State next, long nowNanos) {
    state = next;
    counts = new Counts(nowNanos);
  }

  private long periodNanos() {
    return PART_OF_LOST_DELAY * maxWaitNanos;
  }
}
