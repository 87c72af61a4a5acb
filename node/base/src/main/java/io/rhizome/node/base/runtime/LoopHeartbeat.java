// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.admission.LoopShedder;
import java.util.function.LongSupplier;

/**
 * Drives the {@link LoopShedder} of one event loop with a heartbeat. The heartbeat runs only while
 * requests arrive, so an idle loop sleeps. Thread-safe.
 */
final class LoopHeartbeat {
  private final LongSupplier clock;
  private final Timers loop;
  private final LoopShedder shedder = new LoopShedder();
  private State state = State.STOPPED;
  private long dueNanos;

  private enum State {
    STOPPED,
    /** A beat is scheduled, and is the last unless a request arrives first. */
    STOPPING,
    BEATING
  }

  LoopHeartbeat(LongSupplier clock, Timers loop) {
    this.clock = clock;
    this.loop = loop;
  }

  /**
   * Implements {@link Timers#shed}.
   *
   * @param onLoop false if the request comes from another thread, and so has not waited for the
   *     loop
   */
  synchronized long shed(Priority priority, String tenant, boolean onLoop) {
    long nowNanos = clock.getAsLong();
    if (state == State.STOPPED) {
      // The sleep was one long, quiet turn.
      shedder.onBeat(nowNanos, 0);
      scheduleBeat(nowNanos);
    }
    state = State.BEATING;
    long overdueNanos = nowNanos - dueNanos;
    return shedder.admit(priority, tenant, onLoop && overdueNanos > 0)
        ? 0
        : Math.max(LoopShedder.BEAT_NANOS, Math.max(overdueNanos, shedder.delayNanos()));
  }

  private void scheduleBeat(long nowNanos) {
    dueNanos = nowNanos + LoopShedder.BEAT_NANOS;
    var _ = loop.schedule(this::onBeat, LoopShedder.BEAT_NANOS);
  }

  private synchronized void onBeat() {
    long nowNanos = clock.getAsLong();
    if (state == State.BEATING) {
      shedder.onBeat(nowNanos, Math.max(0, nowNanos - dueNanos));
      state = State.STOPPING;
      scheduleBeat(nowNanos);
    } else {
      shedder.onBeat(nowNanos, 0);
      state = State.STOPPED;
    }
  }
}
