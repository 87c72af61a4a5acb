// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import io.grpc.StatusRuntimeException;
import java.time.Duration;

/** Polls a node ten times per second for the number of finished items in its site. */
final class ProgressPoller implements AutoCloseable {
  private static final Duration CALL_LIMIT = Duration.ofSeconds(1);
  private static final long POLL_MILLIS = 100;

  private final JobClient client;
  private final ProgressSamples progress = new ProgressSamples();
  private final Thread thread = new Thread(this::poll, "jobs-watch");

  private ProgressPoller(JobClient client) {
    this.client = client;
  }

  /** Starts polling. */
  static ProgressPoller at(JobClient client) {
    ProgressPoller poller = new ProgressPoller(client);
    poller.pollOnce();
    poller.thread.setDaemon(true);
    poller.thread.start();
    return poller;
  }

  private void pollOnce() {
    try {
      long done = client.done(CALL_LIMIT);
      progress.add(System.nanoTime(), done);
    } catch (StatusRuntimeException e) {
      // A failed poll counts as no progress.
    }
  }

  private void poll() {
    try {
      while (true) {
        pollOnce();
        Thread.sleep(POLL_MILLIS);
      }
    } catch (InterruptedException e) {
      // Only close() interrupts this thread, to end it.
    }
  }

  ProgressSamples progress() {
    return progress;
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
