// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;

/**
 * Shows virtual time as a node sees it: the clock starts below zero, as {@link System#nanoTime}
 * may.
 */
public final class EventClock {
  private static final long ORIGIN_NANOS = -1_000_000_000L;

  private final VirtualTime time = new VirtualTime();
  private final EventQueue events = new EventQueue(time);

  /** The present moment. */
  public long now() {
    return ORIGIN_NANOS + time.nowNanos();
  }

  /** Schedules a task after a delay. */
  public void after(long nanos, Runnable what) {
    events.at(time.nowNanos() + nanos, what);
  }

  /** Lets that much time pass. */
  public void pass(long nanos) {
    events.runUntil(time.nowNanos() + nanos);
  }
}
