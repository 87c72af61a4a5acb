// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.resilience;

import java.util.Arrays;

/**
 * A histogram of one model's recent latencies, with a relative error of at most 1/8.
 *
 * <p>Has {@value #BUCKETS} buckets, eight per power of two, and covers the current and the previous
 * window of {@value #WINDOW_NANOS} ns. Thread-safe.
 */
public final class LatencyDistribution {
  /** The minimum number of samples for a quantile. */
  public static final int MIN_SAMPLES = 20;

  private static final long WINDOW_NANOS = 10_000_000_000L;
  private static final int SUB_BITS = 3;
  private static final int SUBS = 1 << SUB_BITS;
  private static final int BUCKETS = (Long.SIZE - SUB_BITS) * SUBS;

  private int[] current = new int[BUCKETS];
  private int[] previous = new int[BUCKETS];
  private int currentCount;
  private int previousCount;
  private long windowNanos;
  private boolean open;

  /** No bucket above this index has samples. */
  private int highest;

  /** Records a latency. */
  public synchronized void add(long nowNanos, long nanos) {
    roll(nowNanos);
    int bucket = bucket(Math.max(0, nanos));
    highest = Math.max(highest, bucket);
    current[bucket]++;
    currentCount++;
  }

  /** Returns a quantile (0 to 1), or -1 with too few recent samples. */
  public synchronized long quantileNanos(long nowNanos, double quantile) {
    roll(nowNanos);
    int count = currentCount + previousCount;
    if (count < MIN_SAMPLES) {
      return -1;
    }
    long rank = Math.max(1, (long) StrictMath.ceil(quantile * count));
    // Search from the top, because every request asks for a high quantile.
    long below = count;
    for (int i = highest; i >= 0; i--) {
      below -= current[i] + previous[i];
      if (below < rank) {
        return upperBound(i);
      }
    }
    throw new IllegalStateException("counts do not add up");
  }

  private void roll(long nowNanos) {
    if (!open) {
      open = true;
      windowNanos = nowNanos;
    }
    while (nowNanos - windowNanos >= WINDOW_NANOS) {
      boolean bothGone = nowNanos - windowNanos >= 2 * WINDOW_NANOS;
      int[] oldest = previous;
      previous = current;
      previousCount = currentCount;
      current = oldest;
      Arrays.fill(current, 0);
      currentCount = 0;
      if (bothGone) {
        Arrays.fill(previous, 0);
        previousCount = 0;
        windowNanos = nowNanos;
      } else {
        windowNanos += WINDOW_NANOS;
      }
    }
  }

  private static int bucket(long nanos) {
    if (nanos < SUBS) {
      return (int) nanos;
    }
    int exponent = Long.SIZE - 1 - Long.numberOfLeadingZeros(nanos);
    int shift = exponent - SUB_BITS;
    int sub = (int) (nanos >>> shift) & (SUBS - 1);
    return (shift + 1) * SUBS + sub;
  }

  private static long upperBound(int bucket) {
    if (bucket < SUBS) {
      return bucket;
    }
    int shift = bucket / SUBS - 1;
    long sub = bucket % SUBS;
    return ((SUBS + sub + 1) << shift) - 1;
  }
}
