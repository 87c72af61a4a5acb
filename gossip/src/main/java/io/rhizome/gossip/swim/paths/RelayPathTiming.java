// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.paths;

import io.rhizome.gossip.Backoff;

/**
 * Compares the round trips of one path with the delay that its lists promise. A relay may lie about
 * its links, or answer gossip at once and hold up the calls. Not thread-safe.
 *
 * <p>A path is slow if three round trips in a row exceed twice the promise by 50 ms. For a promise
 * of 40 ms, each must take more than 130 ms.
 */
final class RelayPathTiming {
  private static final long SECOND = 1_000_000_000L;
  private static final long MARGIN_NANOS = 50_000_000;
  private static final int SLOW_IN_A_ROW = 3;
  private static final long PAUSE_NANOS = 15 * SECOND;
  private static final long METERED_PAUSE_NANOS = 300 * SECOND;

  /** Keeps a penalty below the cost of a metered link, so that calls move to no dearer path. */
  private static final long MAX_EXCESS_NANOS = 3 * SECOND;

  private static final Backoff MEMORY_NANOS = new Backoff(60 * SECOND, 600 * SECOND);

  private long dueNanos;
  private int slowInARow;
  private long leastExcessNanos;

  /** The verdict, which holds for {@link #memoryNanos} after {@link #judgedNanos}. */
  private long excessNanos;

  private long judgedNanos;
  private long memoryNanos;

  RelayPathTiming(long nowNanos) {
    dueNanos = nowNanos;
    judgedNanos = nowNanos;
  }

  /** Returns true, once, if a round trip is to be measured. */
  boolean startIfDue(long nowNanos, boolean metered) {
    if (nowNanos - dueNanos < 0) {
      return false;
    }
    dueNanos = nowNanos + (metered ? METERED_PAUSE_NANOS : PAUSE_NANOS);
    return true;
  }

  void onRoundTrip(long nowNanos, long nanos, long promisedNanos) {
    if (nanos <= 2 * promisedNanos + MARGIN_NANOS) {
      slowInARow = 0;
      memoryNanos = 0;
      return;
    }
    leastExcessNanos =
        Math.min(nanos - promisedNanos, slowInARow == 0 ? MAX_EXCESS_NANOS : leastExcessNanos);
    if (++slowInARow < SLOW_IN_A_ROW) {
      dueNanos = nowNanos + SECOND;
      return;
    }
    slowInARow = 0;
    excessNanos = leastExcessNanos;
    judgedNanos = nowNanos;
    memoryNanos = MEMORY_NANOS.next(memoryNanos);
  }

  /** Returns the time by which the path counts as slower than promised; 0 unless it is slow. */
  long excessNanos(long nowNanos) {
    return nowNanos - judgedNanos < memoryNanos ? excessNanos : 0;
  }
}
