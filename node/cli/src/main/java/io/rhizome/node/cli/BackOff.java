// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import io.grpc.Status;
import io.rhizome.node.jobs.JobException;
import java.io.PrintWriter;

/**
 * Waits between tries against a node that breaks off, and says why: 0.25 s, then twice as long each
 * time, 8 s at most. {@value #MAX_TRIES} tries that get nowhere are enough, or {@value
 * #MAX_STARTING_TRIES} while the site's job store starts. One thread.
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
  private String said = "";

  /** Lets time pass. */
  interface Pause {
    void millis(long millis) throws InterruptedException;
  }

  BackOff(Pause pause, PrintWriter err) {
    this.pause = pause;
    this.err = err;
  }

  /** In real time. */
  static BackOff sleeping(PrintWriter err) {
    return new BackOff(Thread::sleep, err);
  }

  /** Something was got done: tries are counted anew. */
  void progressed() {
    tries = 0;
  }

  /** Waits, and returns true; false at once if there is no use in another try. */
  boolean again(Status status) throws InterruptedException {
    String reason = String.valueOf(status.getDescription());
    int most = reason.contains(JobException.STARTING) ? MAX_STARTING_TRIES : MAX_TRIES;
    if (status.getCode() != Status.Code.UNAVAILABLE || tries >= most) {
      return false;
    }
    if (!reason.equals(said)) {
      err.println("waiting: " + reason);
      said = reason;
    }
    pause.millis(Math.min(FIRST_MILLIS << Math.min(tries, DOUBLINGS), LONGEST_MILLIS));
    tries++;
    return true;
  }
}
