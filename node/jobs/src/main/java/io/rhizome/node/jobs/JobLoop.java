// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.io.IOException;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeats a step on a {@link JobThread} while it is needed. The thread ends in between, so an idle
 * loop costs nothing. A failure does not cancel later steps. Thread-safe.
 */
public final class JobLoop {
  private static final Logger log = LoggerFactory.getLogger(JobLoop.class);

  private final String name;
  private final Duration pause;
  private final Step step;
  private final BooleanSupplier needed;
  private State state = State.NEW;
  private boolean woken;
  private @Nullable Thread thread;

  /** The last failure message, which is logged only once. */
  private String lastFailure = "";

  private enum State {
    NEW,
    STARTED,
    ENDED
  }

  /** The repeated work. */
  public interface Step {
    void run() throws JobException, IOException, InterruptedException;
  }

  /**
   * Creates a loop, which is idle until {@link #start}.
   *
   * @param pause the time between two steps, unless {@link #wake} is called
   * @param needed whether another step follows; must take no lock. Call {@link #wake} when it
   *     becomes true.
   */
  public JobLoop(String name, Duration pause, Step step, BooleanSupplier needed) {
    this.name = name;
    this.pause = pause;
    this.step = step;
    this.needed = needed;
  }

  /** Begins the steps if they are needed, and allows {@link #wake}. */
  public synchronized void start() {
    if (state == State.NEW) {
      state = State.STARTED;
      if (needed.getAsBoolean()) {
        wake();
      }
    }
  }

  /** Runs a step as soon as possible. Does not block. */
  public synchronized void wake() {
    if (state != State.STARTED) {
      return;
    }
    woken = true;
    notifyAll();
    if (thread == null) {
      thread = new JobThread(this::run, name);
      thread.start();
    }
  }

  private void run() {
    try {
      while (awaitTurn()) {
        runStep();
      }
    } catch (InterruptedException e) {
      // Only abort() interrupts this thread, to end it.
    }
  }

  /** Waits until the next step is due. Returns false if the thread is to end. */
  @SuppressWarnings("WaitNotInLoop") // A step that comes early does no harm.
  private synchronized boolean awaitTurn() throws InterruptedException {
    if (!woken && state == State.STARTED) {
      if (!needed.getAsBoolean()) {
        thread = null;
        return false;
      }
      wait(pause.toMillis());
    }
    woken = false;
    return state == State.STARTED;
  }

  private void runStep() throws InterruptedException {
    try {
      step.run();
      lastFailure = "";
    } catch (JobException e) {
      log.debug("{}: {}", name, e.getMessage());
    } catch (IOException | RuntimeException e) {
      String why = String.valueOf(e.getMessage());
      if (!why.equals(lastFailure)) {
        log.warn("{}: failed and will be retried: {}", name, why);
      }
      lastFailure = why;
    }
  }

  /** Ends the loop for good, and interrupts its step. Does not block. */
  public synchronized void abort() {
    state = State.ENDED;
    if (thread != null) {
      thread.interrupt();
    }
  }

  /** Ends the loop for good, and waits up to {@code limit} for its step. */
  public void end(Duration limit) {
    Thread last;
    synchronized (this) {
      state = State.ENDED;
      notifyAll();
      last = thread;
    }
    try {
      if (last != null) {
        last.join(limit.toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
