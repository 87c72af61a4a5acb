// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/** Runs a blocking task on an executor, never concurrently with itself. Thread-safe. */
public final class BackgroundTask {
  private final Executor blocking;
  private final Runnable task;
  private final AtomicBoolean started = new AtomicBoolean();

  public BackgroundTask(Executor blocking, Runnable task) {
    this.blocking = blocking;
    this.task = task;
  }

  /**
   * Starts a run without blocking. Does nothing if a run is pending or the executor rejects it, so
   * call this periodically.
   */
  public void start() {
    if (!started.compareAndSet(false, true)) {
      return;
    }
    try {
      blocking.execute(this::run);
    } catch (RejectedExecutionException e) {
      started.set(false);
    }
  }

  private void run() {
    try {
      task.run();
    } finally {
      started.set(false);
    }
  }
}
