// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

/**
 * A token bucket for bytes. A transfer of any size may start while the balance is not negative. The
 * burst is a tenth of a second's worth. Thread-safe.
 */
public final class RateCap {
  private static final double NANOS_PER_SECOND = 1e9;
  private static final double BURST_SECONDS = 0.1;

  private final long bytesPerSecond;
  private double tokens;
  private long filledAt;

  /** A full bucket; 0 bytes a second stands for no cap. */
  public RateCap(long bytesPerSecond, long nowNanos) {
    if (bytesPerSecond < 0) {
      throw new IllegalArgumentException("a rate cannot be negative: " + bytesPerSecond);
    }
    this.bytesPerSecond = bytesPerSecond;
    this.tokens = bytesPerSecond * BURST_SECONDS;
    this.filledAt = nowNanos;
  }

  /** Nanoseconds until something may be sent; 0 for now. */
  public synchronized long waitNanos(long nowNanos) {
    if (bytesPerSecond == 0) {
      return 0;
    }
    double earned = Math.max(0, nowNanos - filledAt) / NANOS_PER_SECOND * bytesPerSecond;
    tokens = Math.min(bytesPerSecond * BURST_SECONDS, tokens + earned);
    filledAt = Math.max(filledAt, nowNanos);
    return tokens >= 0 ? 0 : (long) (-tokens / bytesPerSecond * NANOS_PER_SECOND) + 1;
  }

  /** The size above which one request would make the rate uneven. */
  public long burstBytes() {
    return bytesPerSecond == 0 ? Long.MAX_VALUE : (long) (bytesPerSecond * BURST_SECONDS);
  }

  public synchronized void spend(long bytes) {
    tokens -= bytes;
  }
}
