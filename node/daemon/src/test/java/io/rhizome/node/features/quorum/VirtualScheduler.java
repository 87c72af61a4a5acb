// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.quorum;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A clock and all threads of one process, run by the test's thread: the same order each time. The
 * process can be killed between any two pieces of blocking work.
 */
final class VirtualScheduler extends AbstractExecutorService implements ScheduledExecutorService {
  private static final Comparator<Task<?>> IN_TIME =
      Comparator.<Task<?>>comparingLong(task -> task.dueNanos).thenComparing(task -> task.number);

  private final Queue<Task<?>> tasks = new PriorityQueue<>(IN_TIME);
  private long nowNanos;
  private long made;
  private long blockingLeft = Long.MAX_VALUE;
  private boolean rejects;
  private boolean killed;

  private final class Task<T> extends FutureTask<T> implements ScheduledFuture<T> {
    private final long number = made++;
    private final long periodNanos;
    private long dueNanos;

    Task(Callable<T> body, long delayNanos, long periodNanos) {
      super(body);
      this.dueNanos = nowNanos + delayNanos;
      this.periodNanos = periodNanos;
    }

    void step() {
      if (periodNanos == 0) {
        run();
      } else if (runAndReset()) { // As in the JDK, an exception cancels a periodic task.
        dueNanos = nowNanos + periodNanos;
        tasks.add(this);
      }
    }

    @Override
    public long getDelay(TimeUnit unit) {
      return unit.convert(dueNanos - nowNanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public int compareTo(Delayed other) {
      return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
    }
  }

  long nanoTime() {
    return nowNanos;
  }

  /** An executor for work that blocks. */
  Executor blocking() {
    return body -> {
      if (blockingLeft == 0 && rejects) {
        blockingLeft = Long.MAX_VALUE;
        throw new RejectedExecutionException("full");
      }
      execute(
          () -> {
            if (blockingLeft == 0) {
              killed = true;
            } else {
              blockingLeft--;
              body.run();
            }
          });
    };
  }

  /** Kills the process after the given number of blocking tasks. */
  void killAfter(int pieces) {
    blockingLeft = pieces;
  }

  /** Rejects one blocking task after the given number. */
  void rejectAfter(int pieces) {
    blockingLeft = pieces;
    rejects = true;
  }

  boolean isKilled() {
    return killed;
  }

  /** Advances time. A killed process runs nothing. */
  void pass(Duration time) {
    long end = nowNanos + time.toNanos();
    while (!killed && !tasks.isEmpty() && tasks.element().dueNanos <= end) {
      Task<?> next = tasks.remove();
      nowNanos = Math.max(nowNanos, next.dueNanos);
      if (!next.isCancelled()) {
        next.step();
      }
    }
    nowNanos = end;
  }

  private <T> Task<T> add(Callable<T> body, long delayNanos, long periodNanos) {
    Task<T> task = new Task<>(body, delayNanos, periodNanos);
    tasks.add(task);
    return task;
  }

  @Override
  public void execute(Runnable body) {
    var unused = add(Executors.callable(body), 0, 0);
  }

  @Override
  public ScheduledFuture<?> schedule(Runnable body, long delay, TimeUnit unit) {
    return add(Executors.callable(body), unit.toNanos(delay), 0);
  }

  @Override
  public <V> ScheduledFuture<V> schedule(Callable<V> body, long delay, TimeUnit unit) {
    return add(body, unit.toNanos(delay), 0);
  }

  @Override
  public ScheduledFuture<?> scheduleAtFixedRate(
      Runnable body, long delay, long period, TimeUnit unit) {
    return scheduleWithFixedDelay(body, delay, period, unit);
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable body, long delay, long period, TimeUnit unit) {
    return add(Executors.callable(body), unit.toNanos(delay), unit.toNanos(period));
  }

  @Override
  public void shutdown() {}

  @Override
  public List<Runnable> shutdownNow() {
    return new ArrayList<>();
  }

  @Override
  public boolean isShutdown() {
    return false;
  }

  @Override
  public boolean isTerminated() {
    return false;
  }

  @Override
  public boolean awaitTermination(long timeout, @Nullable TimeUnit unit) {
    return true;
  }
}
