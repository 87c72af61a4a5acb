// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a task on the {@link TimerGrid}. Runs never overlap, and each sees the writes of the
 * last. A run that throws is logged, and the runs go on. Thread-safe.
 */
public final class PeriodicTask implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PeriodicTask.class);

  private final TimerGrid grid;
  private final long periodNanos;
  private final Runnable task;
  private volatile boolean closed;

  PeriodicTask(TimerGrid grid, long periodNanos, Runnable task) {
    this.grid = grid;
    this.periodNanos = periodNanos;
    this.task = task;
    grid.schedule(this::run, periodNanos);
  }

  private void run() {
    if (closed) {
      return;
    }
    try {
      task.run();
    } catch (RuntimeException e) {
      log.error("a periodic task failed", e);
    } finally {
      grid.schedule(this::run, periodNanos);
    }
  }

  /** Prevents further runs. A run that has begun goes on. */
  @Override
  public void close() {
    closed = true;
  }
}
