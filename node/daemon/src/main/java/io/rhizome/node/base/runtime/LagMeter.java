// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Measures the lag of an event loop by the delay of a heartbeat. The heartbeat runs only while the
 * lag is being read, so an idle loop sleeps. Thread-safe.
 */
final class LagMeter {
  private static final long BEAT_NANOS = 50_000_000L;

  /** The number of beats without a reading after which the heartbeat stops; one second. */
  private static final int MAX_UNREAD_BEATS = 20;

  private final LongSupplier clock;
  private final Timers loop;
  private final AtomicBoolean beating = new AtomicBoolean();
  private volatile long dueNanos;
  private volatile int unreadBeats;

  LagMeter(LongSupplier clock, Timers loop) {
    this.clock = clock;
    this.loop = loop;
  }

  /** Returns the time by which the heartbeat is overdue. The first reading after a pause is 0. */
  long lagNanos() {
    if (unreadBeats != 0) {
      unreadBeats = 0;
    }
    if (!beating.get()) {
      start();
    }
    return Math.max(0, clock.getAsLong() - dueNanos);
  }

  private void start() {
    dueNanos = clock.getAsLong() + BEAT_NANOS; // No other reader may see the old deadline.
    if (beating.compareAndSet(false, true)) {
      scheduleBeat();
    }
  }

  private void scheduleBeat() {
    dueNanos = clock.getAsLong() + BEAT_NANOS;
    var unused = loop.schedule(this::onBeat, BEAT_NANOS);
  }

  private void onBeat() {
    int unread = unreadBeats + 1;
    unreadBeats = unread;
    if (unread < MAX_UNREAD_BEATS) {
      scheduleBeat();
    } else {
      dueNanos = clock.getAsLong();
      beating.set(false);
    }
  }
}
