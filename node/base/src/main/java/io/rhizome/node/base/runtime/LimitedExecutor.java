// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Runs a limited number of tasks at once, in the order of their arrival. It borrows threads only
 * while it has tasks. With a limit of one, each task sees the writes of those before it.
 * Thread-safe.
 */
final class LimitedExecutor implements Executor, AutoCloseable {
  private final String name;
  private final int maxRunning;
  private final int maxWaiting;
  private final Executor threads;
  private final Queue<Runnable> waiting = new ArrayDeque<>();

  /** The threads that run a task, for {@link #close} to interrupt. */
  private final List<Thread> busy = new ArrayList<>();

  /** The number of borrowed threads, including those that have not begun yet. */
  private int borrowed;

  private boolean closed;

  LimitedExecutor(String name, int maxRunning, int maxWaiting, Executor threads) {
    this.name = name;
    this.maxRunning = maxRunning;
    this.maxWaiting = maxWaiting;
    this.threads = threads;
  }

  /**
   * Queues a task without blocking.
   *
   * @throws RejectedExecutionException if too many tasks wait, or this executor is closed
   */
  @Override
  public void execute(Runnable task) {
    if (enqueue(task)) {
      borrowThread();
    }
  }

  /** Like {@link #execute}, but drops the task if this executor is closed. */
  void executeUnlessClosed(Runnable task) {
    try {
      execute(task);
    } catch (RejectedExecutionException e) {
      if (!isClosed()) {
        throw e;
      }
    }
  }

  /** Like {@link #execute}, but lends the calling thread instead of waking another. */
  void executeHere(Runnable task) {
    if (enqueue(task)) {
      runWaiting();
    }
  }

  /** Returns whether the caller must provide a thread. */
  private synchronized boolean enqueue(Runnable task) {
    if (closed || waiting.size() >= maxWaiting) {
      throw new RejectedExecutionException(
          name + (closed ? " has stopped" : " has " + maxWaiting + " waiting tasks already"));
    }
    waiting.add(task);
    if (borrowed == maxRunning) {
      return false;
    }
    borrowed++;
    return true;
  }

  private void borrowThread() {
    try {
      threads.execute(this::runWaiting);
    } catch (RuntimeException | Error e) {
      returnThread(); // The machine may refuse a new thread. The next task asks again.
      throw e;
    }
  }

  private synchronized void returnThread() {
    borrowed--;
  }

  private void runWaiting() {
    Thread thread = Thread.currentThread();
    for (Runnable task = takeNext(thread); task != null; task = takeNext(thread)) {
      try {
        task.run();
      } catch (RuntimeException | Error e) {
        thread.getUncaughtExceptionHandler().uncaughtException(thread, e);
      }
    }
  }

  /** Returns the thread's next task. If there is none, the thread is no longer borrowed. */
  private synchronized @Nullable Runnable takeNext(Thread thread) {
    busy.remove(thread);
    var _ = Thread.interrupted(); // An interrupt was meant for the last task alone.
    Runnable task = waiting.poll();
    if (task == null) {
      returnThread();
    } else {
      busy.add(thread);
    }
    return task;
  }

  synchronized boolean isClosed() {
    return closed;
  }

  /** Interrupts the running tasks, drops the waiting ones, and rejects later ones. */
  @Override
  public synchronized void close() {
    closed = true;
    waiting.clear();
    busy.forEach(Thread::interrupt);
  }
}
