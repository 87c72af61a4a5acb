// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

/**
 * Paces starts to one per interval, using the generic cell rate algorithm (ITU-T I.371) with a
 * tolerance of one interval. The tolerance allows two starts per completed run, so a queue can
 * refill all slots. Not thread-safe.
 */
final class StartRateLimiter {
  private boolean begun;
  private long dueNanos;

  /** True if another request may start. */
  boolean isDue(long nowNanos) {
    return !begun || nowNanos - dueNanos >= 0;
  }

  /** Records a start. */
  void onStart(long nowNanos, long intervalNanos) {
    long early = nowNanos - intervalNanos;
    long from = begun && dueNanos - early > 0 ? dueNanos : early;
    dueNanos = from + intervalNanos;
    begun = true;
  }
}
