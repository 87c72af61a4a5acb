// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.grpc.StatusRuntimeException;
import io.rhizome.it.bench.Samples;
import io.rhizome.it.bench.faults.ErrorCounts;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Submits small jobs at a fixed rate, with at most eight submissions in flight. */
final class PacedSubmitter implements AutoCloseable {
  private static final int SENDERS = 8;
  private static final long END_SECONDS = 20;

  private final List<JobClient> clients;
  private final String prefix;
  private final int items;
  private final long periodNanos;
  private final long beginNanos = System.nanoTime();
  private final Samples samples = new Samples();
  private final ErrorCounts errors = new ErrorCounts();
  private final ScheduledThreadPoolExecutor senders = new ScheduledThreadPoolExecutor(SENDERS);

  private PacedSubmitter(List<JobClient> clients, String prefix, int items, double perSecond) {
    this.clients = clients;
    this.prefix = prefix;
    this.items = items;
    this.periodNanos = (long) (1e9 / perSecond);
  }

  /**
   * Starts submitting.
   *
   * @param clients the clients, used round-robin
   * @param prefix the prefix of the job ids
   * @param items the number of items per job
   * @param perSecond the number of jobs per second
   */
  static PacedSubmitter of(List<JobClient> clients, String prefix, int items, double perSecond) {
    PacedSubmitter submitter = new PacedSubmitter(clients, prefix, items, perSecond);
    for (int i = 0; i < SENDERS; i++) {
      int sender = i;
      var unused =
          submitter.senders.schedule(
              () -> submitter.submit(sender), sender * submitter.periodNanos, TimeUnit.NANOSECONDS);
    }
    return submitter;
  }

  /** Submits a job and schedules the same sender's next one. */
  private void submit(int number) {
    long due = beginNanos + number * periodNanos;
    try {
      var unused = clients.get(number % clients.size()).submit(prefix + "-" + number, items);
      synchronized (samples) {
        samples.add(System.nanoTime() - due);
      }
    } catch (StatusRuntimeException e) {
      errors.add(String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      return; // Only close() interrupts senders, and no more jobs are wanted then.
    }
    int next = number + SENDERS;
    long wait = Math.max(0, beginNanos + next * periodNanos - System.nanoTime());
    try {
      var unused = senders.schedule(() -> submit(next), wait, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      // Senders that were shut down take no more jobs: stop() or close() was called.
    }
  }

  /** Returns the latencies from scheduled send time to acceptance. */
  Samples samples() {
    synchronized (samples) {
      return Samples.merged(List.of(samples));
    }
  }

  /** Stops, waits for the submissions in flight and prints the errors. */
  void stop() throws InterruptedException {
    senders.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    senders.shutdown();
    if (!senders.awaitTermination(END_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException("submissions did not complete within " + END_SECONDS + " s");
    }
    errors.lines().forEach(line -> System.out.println("  not accepted: " + line));
  }

  @Override
  public void close() {
    var unused = senders.shutdownNow();
  }
}
