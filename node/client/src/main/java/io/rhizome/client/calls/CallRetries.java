// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.calls;

import io.grpc.Status;
import io.rhizome.gossip.Backoff;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.Reasons;
import java.util.function.Consumer;

/**
 * Exponential backoff, from 0.25 s to 8 s, for calls to an unavailable node. Reports the reason for
 * waiting. Gives up after {@value #MAX_TRIES} retries without progress, or {@value
 * #MAX_STARTING_TRIES} while the site's job store is starting. Not thread-safe.
 */
public final class CallRetries {
  private static final int MAX_TRIES = 8;
  private static final int MAX_STARTING_TRIES = 40;
  private static final Backoff PAUSE_MILLIS = new Backoff(250, 8_000);

  private final Pause pause;
  private final Consumer<String> report;
  private int tries;
  private String lastReason = "";

  /** Sleeps; replaced in tests. */
  public interface Pause {
    void millis(long millis) throws InterruptedException;
  }

  public CallRetries(Pause pause, Consumer<String> report) {
    this.pause = pause;
    this.report = report;
  }

  /** Returns a backoff that sleeps in real time. */
  public static CallRetries sleeping(Consumer<String> report) {
    return new CallRetries(Thread::sleep, report);
  }

  /** Resets the retry count. */
  public void progressed() {
    tries = 0;
  }

  /** Waits and returns true if the call should be retried. Otherwise returns false immediately. */
  public boolean awaitRetry(Exception failure) throws InterruptedException {
    Status status = Status.fromThrowable(failure);
    String reason = String.valueOf(status.getDescription());
    int most =
        Reasons.of(failure).contains(Reason.JOB_STORE_STARTING) ? MAX_STARTING_TRIES : MAX_TRIES;
    if (status.getCode() != Status.Code.UNAVAILABLE || tries >= most) {
      return false;
    }
    if (!reason.equals(lastReason)) {
      report.accept("waiting: " + reason);
      lastReason = reason;
    }
    pause.millis(PAUSE_MILLIS.after(tries));
    tries++;
    return true;
  }
}
