// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import io.rhizome.node.executor.Executor.Cancellable;

/** Schedules one-shot tasks and reports the scheduler's lag. */
@FunctionalInterface
public interface Timers {
  /**
   * Runs {@code task} after {@code delayNanos}.
   *
   * @return a handle that cancels the task if it has not run yet
   */
  Cancellable schedule(Runnable task, long delayNanos);

  /** Returns the current lag of the thread that runs the tasks; 0 if unknown. */
  default long lagNanos() {
    return 0;
  }
}
