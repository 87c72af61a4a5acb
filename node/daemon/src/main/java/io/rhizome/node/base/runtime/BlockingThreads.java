// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Creates small thread pools for blocking work. The queue is bounded and idle threads exit. */
final class BlockingThreads {
  private static final int THREADS = 8;
  private static final int QUEUE = 4_096;
  private static final long IDLE_SECONDS = 10;

  private BlockingThreads() {}

  static ExecutorService start(ShutdownSequence shutdown, ThreadFactory factory) {
    ThreadPoolExecutor threads =
        new ThreadPoolExecutor(
            THREADS,
            THREADS,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(QUEUE),
            factory);
    threads.allowCoreThreadTimeOut(true);
    shutdown.add(threads::shutdownNow);
    return threads;
  }
}
