// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.scheduler.Priority;

/** Schedules one-shot tasks on a thread, and protects that thread from overload. */
@FunctionalInterface
public interface Timers {
  /**
   * Runs {@code task} after {@code delayNanos}.
   *
   * @return a handle that cancels the task if it has not run yet
   */
  Cancellable schedule(Runnable task, long delayNanos);

  /**
   * Counts a new request against the thread that runs the tasks. Call it once for each request.
   *
   * @return 0 if the thread takes the request, or else the delay for which it must be rejected
   */
  default long shed(Priority priority, String tenant) {
    return 0;
  }
}
