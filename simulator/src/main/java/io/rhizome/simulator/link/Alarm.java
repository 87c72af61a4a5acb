// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.link;

import io.rhizome.scheduler.time.EventQueue;

/** Runs one action at the earliest of the times that it was set to. */
public final class Alarm {
  private final EventQueue events;
  private final Runnable action;
  private long dueNanos = Long.MAX_VALUE;

  /** Creates an alarm that is not set. */
  public Alarm(EventQueue events, Runnable action) {
    this.events = events;
    this.action = action;
  }

  /** Sets the alarm, unless it rings earlier. The action must set later times again. */
  public void setFor(long nanos) {
    if (nanos < dueNanos) {
      dueNanos = nanos;
      events.at(
          nanos,
          () -> {
            if (dueNanos == nanos) {
              dueNanos = Long.MAX_VALUE;
              action.run();
            }
          });
    }
  }
}
