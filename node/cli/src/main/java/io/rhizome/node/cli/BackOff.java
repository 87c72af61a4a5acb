// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.grpc.Status;
import io.rhizome.node.jobs.JobException;
import java.io.PrintWriter;

/**
 * Exponential backoff, from 0.25 s to 8 s, for calls to an unavailable node. Prints the reason for
 * waiting. Gives up after {@value #MAX_TRIES} retries without progress, or {@value
 * #MAX_STARTING_TRIES} while the site's job store is starting. Not thread-safe.
 */
final class BackOff {
  private static final int MAX_TRIES = 8;
  private static final int MAX_STARTING_TRIES = 40;
  private static final long FIRST_MILLIS = 250;
  private static final long LONGEST_MILLIS = 8_000;
  private static final int DOUBLINGS = 5;

  private final Pause pause;
  private final PrintWriter err;
  private int tries;
  private String lastReason = "";

  /** Sleeps; replaced in tests. */
  interface Pause {
    void millis(long millis) throws InterruptedException;
  }

  BackOff(Pause pause, PrintWriter err) {
    this.pause = pause;
    this.err = err;
  }

  /** Returns a backoff that sleeps in real time. */
  static BackOff sleeping(PrintWriter err) {
    return new BackOff(Thread::sleep, err);
  }

  /** Resets the retry count. */
  void progressed() {
    tries = 0;
  }

  /** Waits and returns true if the call should be retried. Otherwise returns false immediately. */
  boolean awaitRetry(Status status) throws InterruptedException {
    String reason = String.valueOf(status.getDescription());
    int most = reason.contains(JobException.STARTING) ? MAX_STARTING_TRIES : MAX_TRIES;
    if (status.getCode() != Status.Code.UNAVAILABLE || tries >= most) {
      return false;
    }
    if (!reason.equals(lastReason)) {
      err.println("waiting: " + reason);
      lastReason = reason;
    }
    pause.millis(Math.min(FIRST_MILLIS << Math.min(tries, DOUBLINGS), LONGEST_MILLIS));
    tries++;
    return true;
  }
}
