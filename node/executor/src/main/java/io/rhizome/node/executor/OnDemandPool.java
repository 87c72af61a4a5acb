// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A pool whose threads start with their first task, and end when they are idle. Thread-safe.
 *
 * <p>A new thread inherits the priority of the thread that starts it, and Linux lets only root
 * raise it again. A caller of low priority, such as a job's thread, therefore starts none itself.
 */
public final class OnDemandPool extends ThreadPoolExecutor {
  private final java.util.concurrent.Executor starter;

  /**
   * Creates a pool of at most {@code count} threads.
   *
   * @param starter runs a short step on a thread of normal priority
   */
  public OnDemandPool(
      int count,
      long idleSeconds,
      BlockingQueue<Runnable> queue,
      ThreadFactory threads,
      java.util.concurrent.Executor starter) {
    super(count, count, idleSeconds, TimeUnit.SECONDS, queue, threads);
    this.starter = starter;
    allowCoreThreadTimeOut(true);
  }

  /** Returns whether a thread that the calling thread starts would have a low priority. */
  public static boolean callerHasLowPriority() {
    return Thread.currentThread().getPriority() < Thread.NORM_PRIORITY;
  }

  @Override
  public void execute(Runnable task) {
    if (!callerHasLowPriority()) {
      super.execute(task);
    } else if (isShutdown() || !getQueue().offer(task) || (isShutdown() && remove(task))) {
      getRejectedExecutionHandler().rejectedExecution(task, this);
    } else if (getPoolSize() < getCorePoolSize()) {
      starter.execute(this::startThread);
    }
  }

  private void startThread() {
    if (!prestartCoreThread() && isShutdown()) {
      // The owner may have drained the queue, and the pool has no thread that would notice.
      purge();
    }
  }
}
