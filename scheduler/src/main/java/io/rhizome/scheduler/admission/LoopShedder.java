// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import io.rhizome.scheduler.Priority;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Decides which requests an event loop takes while more arrive than it can handle.
 *
 * <p><b>Evidence.</b> A loop's queue lies in the sockets, where it cannot be counted. The driver
 * therefore runs a heartbeat on the loop. A <i>turn</i> is the time between two beats, and its
 * delay is the time by which the beat was late. A turn is <i>congested</i> for a class if its delay
 * exceeds the class's target, and more than {@value #MIN_BACKLOG} requests waited in it. A machine
 * that is merely slow has few waiting requests, and rejecting them would not speed it up.
 *
 * <p>As in CoDel (K. Nichols, V. Jacobson, "Controlling Queue Delay", ACM Queue 10(5), 2012), only
 * a standing queue counts: the least delay of a whole interval must exceed the target. A queue that
 * shrinks is left alone, so a burst or a pause of the garbage collector sheds nothing.
 *
 * <pre>
 * state     event                                                   next
 * CALM      a congested turn                                        LATE
 * LATE      any other turn                                          CALM
 * LATE      an interval has passed, and the delay has not fallen    SHEDDING
 * SHEDDING  quiet turns have outlasted the others by an interval    CALM
 * </pre>
 *
 * <p>A turn is <i>quiet</i> if it is not congested and rejects nothing. Rejections alone must not
 * prolong shedding, or regular bursts would keep a healthy loop in it for ever.
 *
 * <p><b>Shedding.</b> A turn takes as many requests as would have made the last one meet the
 * target. For example, 600 requests and a delay of 220 ms allow 300 standard requests. A request
 * counts against its own class and the lower ones, and a class gets nothing while a higher one is
 * rejected. Each tenant still gets {@value #MIN_OF_TENANT} requests of each class into a turn, so
 * that another tenant's flood does not lock it out.
 *
 * <p>Not thread-safe.
 */
public final class LoopShedder {
  /** The pause between one beat and the time at which the next is due. */
  public static final long BEAT_NANOS = 20_000_000L;

  /** The number of waiting requests that never counts as overload. */
  static final int MIN_BACKLOG = 64;

  static final int MIN_OF_TENANT = 8;

  /** Outlasts the compilation that a new kind of request causes. */
  static final long INTERVAL_NANOS = 1_000_000_000L;

  /** By {@link Priority#level}. A request passes a loop several times, and waits each time. */
  private final List<Gate> gates =
      List.of(new Gate(200_000_000L), new Gate(100_000_000L), new Gate(25_000_000L));

  private int backlog;
  private long lastDelayNanos;
  private long lastBeatNanos;

  private enum State {
    CALM,
    LATE,
    SHEDDING
  }

  /**
   * Returns whether the loop takes a request.
   *
   * @param waited true if the request has waited for the loop, because the beat is overdue
   */
  public boolean admit(Priority priority, String tenant, boolean waited) {
    backlog += waited ? 1 : 0;
    if (!gates.get(priority.level()).hasRoomFor(tenant)) {
      return false;
    }
    for (int level = priority.level(); level < gates.size(); level++) {
      gates.get(level).admitted++;
    }
    return true;
  }

  /** Ends a turn, whose beat ran {@code delayNanos} late. */
  public void onBeat(long nowNanos, long delayNanos) {
    boolean higherRejected = false;
    for (Gate gate : gates) {
      boolean rejected = gate.rejected;
      gate.judge(nowNanos, nowNanos - lastBeatNanos, delayNanos, backlog > MIN_BACKLOG);
      gate.beginTurn(delayNanos, higherRejected);
      higherRejected |= rejected;
    }
    backlog = 0;
    lastDelayNanos = delayNanos;
    lastBeatNanos = nowNanos;
  }

  /** Returns the delay of the last turn. */
  public long delayNanos() {
    return lastDelayNanos;
  }

  /** The state of one class. */
  private static final class Gate {
    private final long targetNanos;

    /** The requests of each tenant in this turn, counted only while there is a limit. */
    private final Map<String, Integer> tenants = new TreeMap<>();

    private State state = State.CALM;

    /** If LATE, the end of the first congested turn. */
    private long sinceNanos;

    /** If SHEDDING, the time by which the latest quiet turns have outlasted the others. */
    private long quietNanos;

    private long firstDelayNanos;
    private long limit = Long.MAX_VALUE;

    /** The requests of this class and the higher ones that this turn has taken. */
    private int admitted;

    private boolean rejected;

    Gate(long targetNanos) {
      this.targetNanos = targetNanos;
    }

    boolean hasRoomFor(String tenant) {
      boolean room =
          limit == Long.MAX_VALUE
              || tenants.merge(tenant, 1, Integer::sum) <= MIN_OF_TENANT
              || admitted < limit;
      rejected |= !room;
      return room;
    }

    void judge(long nowNanos, long turnNanos, long delayNanos, boolean crowded) {
      boolean congested = crowded && delayNanos > targetNanos;
      switch (state) {
        case CALM -> {
          if (congested) {
            enter(State.LATE, nowNanos);
            firstDelayNanos = delayNanos;
          }
        }
        case LATE -> {
          if (!congested) {
            state = State.CALM;
          } else if (nowNanos - sinceNanos >= INTERVAL_NANOS) {
            enter(delayNanos >= firstDelayNanos ? State.SHEDDING : State.LATE, nowNanos);
            firstDelayNanos = delayNanos;
          }
        }
        case SHEDDING -> {
          quietNanos = Math.max(0, quietNanos + (congested || rejected ? -turnNanos : turnNanos));
          if (quietNanos >= INTERVAL_NANOS) {
            state = State.CALM;
          }
        }
      }
    }

    private void enter(State next, long nowNanos) {
      state = next;
      quietNanos = 0;
      sinceNanos = nowNanos;
    }

    void beginTurn(long delayNanos, boolean higherRejected) {
      long fitting = admitted * (BEAT_NANOS + targetNanos) / (BEAT_NANOS + delayNanos);
      if (higherRejected) {
        limit = 0;
      } else if (state != State.SHEDDING) {
        limit = Long.MAX_VALUE;
      } else {
        // A turn that met the target with few requests does not show that fewer fit.
        long least = delayNanos > targetNanos ? 0 : limit;
        limit = Math.max(MIN_BACKLOG, Math.max(least, fitting));
      }
      admitted = 0;
      rejected = false;
      tenants.clear();
    }
  }
}
