// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.utils.concurrent.AbstractThreadContext;
import io.atomix.utils.concurrent.BlockingAwareThreadPoolContextFactory;
import io.atomix.utils.concurrent.Scheduled;
import io.atomix.utils.concurrent.ThreadContext;
import io.atomix.utils.concurrent.ThreadContextFactory;
import io.atomix.utils.concurrent.Threads;
import io.rhizome.node.policy.raft.disk.VoterFailure;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stands in for a thread of Atomix, and holds a real one only while it has work. Thread-safe.
 *
 * <ul>
 *   <li>Tasks run one at a time, in their order, and each sees the writes of those before it. They
 *       may block.
 *   <li>While no task runs or waits, a caller may {@linkplain #tryHere lend its own thread} for a
 *       step that does not block.
 *   <li>Timers wait on the transport's threads, so one that is cancelled wakes nobody.
 *   <li>A task that fails on a file stops the voter. Atomix would go on with a state that differs
 *       from its files.
 * </ul>
 */
final class RaftThread extends AbstractThreadContext {
  private static final Logger log = LoggerFactory.getLogger(RaftThread.class);

  /** The time without a task after which the real thread ends. */
  private static final long IDLE_SECONDS = 5;

  private final ThreadContextFactory pool;
  private final ThreadContext worker;
  private final VoterTransport transport;
  private final VoterFailure failure;
  private final Repeater repeater;
  private final Queue<Runnable> tasks = new ArrayDeque<>();

  /** True while a task or a step runs, or the worker is on its way to a task. */
  private boolean busy;

  private boolean closed;
  private volatile @Nullable Thread runner;

  /** Runs the periodic tasks of Atomix. */
  @FunctionalInterface
  interface Repeater {
    Scheduled repeat(Duration delay, Duration interval, Runnable task);
  }

  RaftThread(String name, VoterTransport transport, VoterFailure failure, Repeater repeater) {
    this.failure = failure;
    this.transport = transport;
    this.repeater = repeater;
    var thread = new ScheduledThreadPoolExecutor(1, Threads.namedThreads(name, log));
    thread.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
    thread.allowCoreThreadTimeOut(true);
    pool = new BlockingAwareThreadPoolContextFactory(thread);
    worker = pool.createContext();
  }

  @Override
  public void execute(Runnable task) {
    synchronized (this) {
      if (closed) {
        return;
      }
      tasks.add(task);
      if (busy) {
        return;
      }
      busy = true;
    }
    callWorker();
  }

  /**
   * Runs a step on the calling thread, unless a task runs or waits.
   *
   * @return the step's result; null if it did not run
   */
  <T> @Nullable T tryHere(Supplier<@Nullable T> step) {
    synchronized (this) {
      if (busy || closed) {
        return null;
      }
      busy = true;
    }
    runner = Thread.currentThread();
    try {
      return step.get();
    } finally {
      release();
    }
  }

  /** Runs a task that does not block: on the calling thread if it may, and else in its turn. */
  void executeLight(Runnable task) {
    Runnable ran =
        tryHere(() -> {
          task.run();
          return task;
        });
    if (ran == null) {
      execute(task);
    }
  }

  private void callWorker() {
    try {
      worker.execute(this::runNext);
    } catch (RejectedExecutionException e) {
      log.debug("the voter is closed");
    }
  }

  private void runNext() {
    Runnable task;
    synchronized (this) {
      task = tasks.poll();
    }
    runner = Thread.currentThread();
    try {
      if (task != null) {
        task.run();
      }
    } catch (RuntimeException | Error e) {
      if (VoterFailure.isOfDisk(e.getCause())) {
        failure.fail(new IOException("cannot use the files in policy/raft: " + e.getMessage(), e));
      } else {
        log.error("a task of the voter failed", e);
      }
    } finally {
      release();
    }
  }

  private void release() {
    runner = null;
    synchronized (this) {
      busy = !tasks.isEmpty();
      if (!busy) {
        return;
      }
    }
    callWorker();
  }

  @Override
  public Scheduled schedule(Duration delay, Runnable task) {
    // A timer may be cancelled after it has fired, while its task waits for its turn.
    AtomicBoolean cancelled = new AtomicBoolean();
    Runnable unlessCancelled =
        () -> {
          if (!cancelled.get()) {
            task.run();
          }
        };
    Future<?> timer = transport.schedule(() -> execute(unlessCancelled), delay.toNanos());
    return () -> {
      cancelled.set(true);
      timer.cancel(false);
    };
  }

  @Override
  public Scheduled schedule(Duration delay, Duration interval, Runnable task) {
    return repeater.repeat(delay, interval, task);
  }

  @Override
  public boolean isCurrentContext() {
    return Thread.currentThread().equals(runner);
  }

  @Override
  public void checkThread() {
    if (!isCurrentContext()) {
      throw new IllegalStateException("not on the voter's thread");
    }
  }

  /** Drops the waiting tasks, and interrupts a running one. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      tasks.clear();
    }
    pool.close();
  }
}
