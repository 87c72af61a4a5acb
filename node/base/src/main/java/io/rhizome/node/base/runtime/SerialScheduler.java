// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import io.rhizome.node.executor.Executor.Cancellable;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Behaves like a scheduled executor with one thread, but borrows a thread only while it has tasks.
 * Thread-safe.
 *
 * <p>A single delay is exact. Periodic tasks lie on the {@link TimerGrid}, and run on the thread
 * that the grid has woken. After a shutdown, the tasks that are due still run, and so do single
 * delayed ones.
 */
final class SerialScheduler extends AbstractExecutorService implements ScheduledExecutorService {
  private final String name;
  private final LimitedExecutor serial;
  private final LongSupplier clock;
  private final Timers timers;
  private final TimerGrid grid;
  private final CountDownLatch drained = new CountDownLatch(1);
  private volatile boolean shutDown;

  SerialScheduler(
      String name, LongSupplier clock, Timers timers, TimerGrid grid, Executor threads) {
    this.name = name;
    this.serial = new LimitedExecutor(name, 1, Integer.MAX_VALUE, threads);
    this.clock = clock;
    this.timers = timers;
    this.grid = grid;
  }

  /** A task that keeps its failure, as those of the JDK's scheduled executor do. */
  private final class Task<T> extends FutureTask<T> implements ScheduledFuture<T> {
    private volatile long dueNanos;
    private volatile Cancellable timer = () -> {};

    Task(Callable<T> body) {
      super(body);
      checkOpen();
    }

    void runAfter(long delayNanos) {
      dueNanos = clock.getAsLong() + delayNanos;
      timer = timers.schedule(() -> serial.execute(this), delayNanos);
    }

    void repeatAfter(long delayNanos, long pauseNanos) {
      dueNanos = clock.getAsLong() + delayNanos;
      grid.schedule(() -> serial.executeHere(() -> repeat(pauseNanos)), delayNanos);
    }

    private void repeat(long pauseNanos) {
      if (!shutDown && runAndReset()) {
        repeatAfter(pauseNanos, pauseNanos);
      }
    }

    @Override
    protected void done() {
      timer.cancel();
    }

    @Override
    public long getDelay(TimeUnit unit) {
      return unit.convert(dueNanos - clock.getAsLong(), TimeUnit.NANOSECONDS);
    }

    @Override
    public int compareTo(Delayed other) {
      return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
    }
  }

  private void checkOpen() {
    if (shutDown) {
      throw new RejectedExecutionException(name + " has stopped");
    }
  }

  @Override
  public void execute(Runnable task) {
    serial.execute(new Task<>(Executors.callable(task)));
  }

  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    return schedule(Executors.callable(task), delay, unit);
  }

  @Override
  public <T> ScheduledFuture<T> schedule(Callable<T> body, long delay, TimeUnit unit) {
    Task<T> task = new Task<>(body);
    task.runAfter(unit.toNanos(delay));
    return task;
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable body, long delay, long pause, TimeUnit unit) {
    Task<?> task = new Task<>(Executors.callable(body));
    task.repeatAfter(unit.toNanos(delay), unit.toNanos(pause));
    return task;
  }

  /** The grid keeps a period exactly, so this is the same as a fixed delay. */
  @Override
  public ScheduledFuture<?> scheduleAtFixedRate(
      Runnable body, long delay, long period, TimeUnit unit) {
    return scheduleWithFixedDelay(body, delay, period, unit);
  }

  @Override
  public void shutdown() {
    shutDown = true;
    serial.execute(drained::countDown);
  }

  /** Like {@link #shutdown}: a task may be writing a file, so none is interrupted. */
  @Override
  public List<Runnable> shutdownNow() {
    shutdown();
    return List.of();
  }

  @Override
  public boolean isShutdown() {
    return shutDown;
  }

  @Override
  public boolean isTerminated() {
    return drained.getCount() == 0;
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
    return drained.await(timeout, unit);
  }
}
