// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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
public final class VirtualScheduler extends AbstractExecutorService
    implements ScheduledExecutorService {
  private final VirtualTime time = new VirtualTime();
  private final EventQueue events = new EventQueue(time);
  private long blockingLeft = Long.MAX_VALUE;
  private boolean rejects;
  private boolean killed;

  private final class Task<T> extends FutureTask<T> implements ScheduledFuture<T> {
    private final long periodNanos;
    private long dueNanos;

    Task(Callable<T> body, long periodNanos) {
      super(body);
      this.periodNanos = periodNanos;
    }

    void runAfter(long delayNanos) {
      dueNanos = time.nowNanos() + delayNanos;
      events.at(dueNanos, this::step);
    }

    private void step() {
      if (killed) {
        return;
      }
      if (periodNanos == 0) {
        run();
      } else if (runAndReset()) { // As in the JDK, an exception cancels a periodic task.
        runAfter(periodNanos);
      }
    }

    @Override
    public long getDelay(TimeUnit unit) {
      return unit.convert(dueNanos - time.nowNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public int compareTo(Delayed other) {
      return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
    }
  }

  public long nanoTime() {
    return time.nowNanos();
  }

  /** An executor for work that blocks. */
  Executor blocking() {
    return body -> {
      if (blockingLeft == 0 && rejects) {
        blockingLeft = Long.MAX_VALUE;
        throw new RejectedExecutionException("full");
      }
      execute(() -> {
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
  public void pass(Duration duration) {
    events.runUntil(time.nowNanos() + duration.toNanos());
  }

  private <T> Task<T> add(Callable<T> body, long delayNanos, long periodNanos) {
    Task<T> task = new Task<>(body, periodNanos);
    task.runAfter(delayNanos);
    return task;
  }

  @Override
  public void execute(Runnable body) {
    var _ = add(Executors.callable(body), 0, 0);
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
