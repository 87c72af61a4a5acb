// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobThread;
import java.io.IOException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs a task about once a second on its own thread, until closed. */
final class Ticker implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Ticker.class);
  private static final long PERIOD_MILLIS = 1_000;
  private static final long END_SECONDS = 5;

  private final String name;
  private final Task task;
  private final ScheduledExecutorService thread;

  /** The last failure message, which is logged only once. */
  private String lastFailure = "";

  /** The periodic task. A failure does not cancel later runs. */
  interface Task {
    void run() throws JobException, IOException;
  }

  Ticker(String name, Task task) {
    this.name = name;
    this.task = task;
    this.thread = Executors.newSingleThreadScheduledExecutor(work -> new JobThread(work, name));
  }

  void start() {
    var unused = thread.scheduleWithFixedDelay(this::tick, 0, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void tick() {
    try {
      task.run();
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

  /** Interrupts the task and waits briefly for it to end. */
  @Override
  public void close() {
    thread.shutdownNow();
    try {
      var unused = thread.awaitTermination(END_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
