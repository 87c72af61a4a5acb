// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.runtime;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/** A task that blocks. Other threads run it, never twice at once. Any thread may start it. */
public final class BackgroundTask {
  private final Executor blocking;
  private final Runnable task;
  private final AtomicBoolean started = new AtomicBoolean();

  public BackgroundTask(Executor blocking, Runnable task) {
    this.blocking = blocking;
    this.task = task;
  }

  /**
   * Starts a run. Does nothing if the last run has not ended or no thread takes it, so it is to be
   * called now and then. Does not block.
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
