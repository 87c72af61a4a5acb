// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the rounds of a protocol, and the steps between them, one at a time. It holds a thread only
 * while a task runs, and a timer only while there is work, so an unused feature costs nothing. A
 * task that throws is logged, and the rounds go on. Thread-safe; does not block.
 */
public final class RoundDriver implements Executor, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RoundDriver.class);

  /** The intervals after which a sleep ends by itself, for changes that no event announces. */
  public static final int SLEEP_ROUNDS = 10;

  /** The most tasks of {@link #submit} that wait for their turn. */
  private static final int MAX_WAITING = 1_024;

  /** The delay of a hastened round. A burst of events thus causes at most eight rounds a second. */
  private static final long HASTE_NANOS = 125_000_000L;

  private final String name;
  private final Rounds rounds;
  private final TimerGrid grid;
  private final LimitedExecutor tasks;
  private final Semaphore waiting = new Semaphore(MAX_WAITING);
  private boolean running;
  private boolean hastened;
  private boolean asleep;

  /** True if {@link #onEvent} was called since the latest round began. */
  private volatile boolean hadEvent;

  /** The number of the next round. A timer that was set for an earlier number does nothing. */
  private long nextRound;

  /** The work of a driver. Only {@link #runRound} may block; the others run under its lock. */
  public interface Rounds {
    /** True while rounds are needed. Call {@link RoundDriver#wake} when it becomes true. */
    boolean hasWork();

    void runRound();

    /** The time from the end of a round to the start of the next; see {@link TimerGrid}. */
    long intervalNanos();

    /**
     * True after a round if nothing is due for {@link #SLEEP_ROUNDS} intervals. Call {@link
     * RoundDriver#onEvent} after a change that may end this.
     */
    default boolean canSleep() {
      return false;
    }

    /** Called before the first round of a series, and after its last. */
    default void onRunning(boolean running) {}
  }

  RoundDriver(String name, Rounds rounds, TimerGrid grid, Executor threads) {
    this.name = name;
    this.rounds = rounds;
    this.grid = grid;
    tasks = new LimitedExecutor(name, 1, Integer.MAX_VALUE, threads);
  }

  /** Begins the rounds if there is work and they do not run yet. Returns whether it began them. */
  public synchronized boolean wake() {
    if (running || tasks.isClosed() || !rounds.hasWork()) {
      return false;
    }
    running = true;
    rounds.onRunning(true);
    long round = nextRound;
    tasks.execute(() -> runRound(round));
    return true;
  }

  /** Lets the next round begin within a fraction of a second, if the rounds run. */
  public synchronized void hasten() {
    if (running && !hastened) {
      hastened = true;
      grid.schedule(timerOfNextRound(), HASTE_NANOS);
    }
  }

  /** Ends a sleep, without making rounds more frequent. It is cheap enough for each request. */
  public void onEvent() {
    if (!hadEvent) {
      endSleep();
    }
  }

  private synchronized void endSleep() {
    hadEvent = true;
    if (asleep) {
      asleep = false;
      grid.scheduleAtStep(timerOfNextRound(), rounds.intervalNanos(), 1);
    }
  }

  public synchronized boolean isRunning() {
    return running;
  }

  private void runRound(long round) {
    if (beginRound(round)) {
      try {
        runLogged(rounds::runRound);
      } finally {
        endRound();
      }
    }
  }

  private synchronized boolean beginRound(long round) {
    if (round != nextRound) {
      return false;
    }
    cancelTimers();
    return true;
  }

  private synchronized void endRound() {
    if (rounds.hasWork()) {
      asleep = !hadEvent && rounds.canSleep();
      if (asleep) {
        grid.scheduleAtStep(timerOfNextRound(), rounds.intervalNanos(), SLEEP_ROUNDS);
      } else {
        grid.schedule(timerOfNextRound(), rounds.intervalNanos());
      }
    } else {
      cancelTimers();
      running = false;
      rounds.onRunning(false);
    }
  }

  private Runnable timerOfNextRound() {
    long round = nextRound;
    return () -> unlessClosed(tasks::executeHere, () -> runRound(round));
  }

  private void cancelTimers() {
    nextRound++;
    hastened = false;
    asleep = false;
    hadEvent = false;
  }

  /** Runs a step between two rounds. The caller bounds the number of its steps. */
  @Override
  public void execute(Runnable step) {
    unlessClosed(tasks, () -> runLogged(step));
  }

  /**
   * Answers a peer's or an operator's call between two rounds. Fails if too many calls wait, and
   * never completes if the driver closes first.
   */
  public <T> CompletableFuture<T> submit(Supplier<T> work) {
    if (!waiting.tryAcquire()) {
      return CompletableFuture.failedFuture(
          new RejectedExecutionException(MAX_WAITING + " " + name + " calls wait already"));
    }
    return CompletableFuture.supplyAsync(
        () -> {
          waiting.release();
          return work.get();
        },
        task -> unlessClosed(tasks, task));
  }

  private static void unlessClosed(Executor executor, Runnable task) {
    try {
      executor.execute(task);
    } catch (RejectedExecutionException e) {
      log.trace("dropped a step: {}", e.getMessage());
    }
  }

  private void runLogged(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      log.error("a step of {} failed", name, e);
    }
  }

  /** Interrupts the running task, and drops waiting and later ones. */
  @Override
  public synchronized void close() {
    running = false;
    asleep = false;
    tasks.close();
  }
}
