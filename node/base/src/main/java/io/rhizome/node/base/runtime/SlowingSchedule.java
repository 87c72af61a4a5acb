// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import java.util.concurrent.TimeUnit;

/**
 * Paces a question to peers that may never get an answer. The pauses grow fourfold from 2 s to six
 * hours, so the question costs nearly nothing on a metered link. Thread-safe.
 */
public final class SlowingSchedule {
  private static final long FIRST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long LONGEST_PAUSE_NANOS = TimeUnit.HOURS.toNanos(6);
  private static final int GROWTH = 4;

  private long pauseNanos;
  private long lastNanos;

  public synchronized boolean isDue(long nowNanos) {
    return pauseNanos == 0 || nowNanos - lastNanos >= pauseNanos;
  }

  /** Notes an attempt, and lengthens the pause. */
  public synchronized void onAttempt(long nowNanos) {
    lastNanos = nowNanos;
    pauseNanos = Math.min(LONGEST_PAUSE_NANOS, Math.max(FIRST_PAUSE_NANOS, pauseNanos * GROWTH));
  }

  /** Makes the next attempt due at once. */
  public synchronized void restart() {
    pauseNanos = 0;
  }
}
