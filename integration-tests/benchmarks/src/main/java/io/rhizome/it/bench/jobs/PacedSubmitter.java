// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.grpc.StatusRuntimeException;
import io.rhizome.it.Load;
import io.rhizome.it.bench.Samples;
import io.rhizome.it.bench.faults.ErrorCounts;
import java.time.Duration;
import java.util.List;

/** Submits small jobs at a fixed rate, with at most eight submissions in flight. */
final class PacedSubmitter implements AutoCloseable {
  private static final int SENDERS = 8;
  private static final Duration END_LIMIT = Duration.ofSeconds(20);

  private final List<JobClient> clients;
  private final String prefix;
  private final int items;
  private final long periodNanos;
  private final long beginNanos = System.nanoTime();
  private final Samples samples = new Samples();
  private final ErrorCounts errors = new ErrorCounts();
  private final Load load = new Load();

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
      submitter.load.addAtRate(
          submitter.beginNanos + sender * submitter.periodNanos,
          SENDERS * submitter.periodNanos,
          round -> submitter.submit(round * SENDERS + sender));
    }
    return submitter;
  }

  private boolean submit(int number) throws InterruptedException {
    long due = beginNanos + number * periodNanos;
    try {
      var _ = clients.get(number % clients.size()).submit(prefix + "-" + number, items);
      synchronized (samples) {
        samples.add(System.nanoTime() - due);
      }
    } catch (StatusRuntimeException e) {
      errors.add(String.valueOf(e.getMessage()));
    }
    return true;
  }

  /** Returns the latencies from scheduled send time to acceptance. */
  Samples samples() {
    synchronized (samples) {
      return Samples.merged(List.of(samples));
    }
  }

  /** Stops, waits for the submissions in flight and prints the errors. */
  void stop() throws InterruptedException {
    load.finish(END_LIMIT);
    errors.lines().forEach(line -> System.out.println("  not accepted: " + line));
  }

  @Override
  public void close() {
    load.stop();
  }
}
