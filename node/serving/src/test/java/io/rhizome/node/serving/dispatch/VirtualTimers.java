// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.util.ArrayList;
import java.util.List;

/** Timers whose time passes when the test says so; tasks run on the test's thread. */
final class VirtualTimers implements Timers {
  /** The clock does not start at 0, which could pass for a time that was never set. */
  private static final long ORIGIN_NANOS = 1_000_000_000L;

  private final VirtualTime time = new VirtualTime();
  private final EventQueue events = new EventQueue(time);
  private final List<Object> pending = new ArrayList<>();

  /** The delay for which requests are shed; 0 if none are. */
  long lagNanos;

  @Override
  public Cancellable schedule(Runnable task, long delayNanos) {
    Object timer = new Object();
    pending.add(timer);
    events.at(
        time.nowNanos() + delayNanos,
        () -> {
          if (pending.remove(timer)) {
            task.run();
          }
        });
    return () -> pending.remove(timer);
  }

  @Override
  public long shed(Priority priority, String tenant) {
    return lagNanos;
  }

  long now() {
    return ORIGIN_NANOS + time.nowNanos();
  }

  void advance(long nanos) {
    events.runUntil(time.nowNanos() + nanos);
  }

  int pending() {
    return pending.size();
  }
}
