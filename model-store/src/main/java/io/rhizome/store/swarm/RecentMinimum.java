// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

/** The smallest value of the last one to two periods. Not thread-safe. */
final class RecentMinimum {
  private final long periodNanos;
  private long current = Long.MAX_VALUE;
  private long earlier = Long.MAX_VALUE;
  private long periodAt;

  RecentMinimum(long periodNanos, long nowNanos) {
    this.periodNanos = periodNanos;
    this.periodAt = nowNanos;
  }

  void add(long nowNanos, long value) {
    if (nowNanos - periodAt > periodNanos) {
      earlier = current;
      current = Long.MAX_VALUE;
      periodAt = nowNanos;
    }
    current = Math.min(current, value);
  }

  /** {@link Long#MAX_VALUE} before the first value. */
  long get() {
    return Math.min(current, earlier);
  }
}
