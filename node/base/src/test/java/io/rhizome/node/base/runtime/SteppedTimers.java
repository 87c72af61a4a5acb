// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.time.Duration;

/** Timers in virtual time that count how often they fire. They cannot be cancelled. */
final class SteppedTimers implements Timers {
  private final VirtualTime time = new VirtualTime();
  private final EventQueue events = new EventQueue(time);
  int fired;

  @Override
  public Cancellable schedule(Runnable task, long delayNanos) {
    events.at(
        now() + delayNanos,
        () -> {
          fired++;
          task.run();
        });
    return () -> {};
  }

  long now() {
    return time.nowNanos();
  }

  void advance(Duration step) {
    events.runUntil(now() + step.toNanos());
  }
}
