// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.resilience;

import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Derives time-outs and hedge delays from the latencies of successful attempts. Tracks each model
 * and size class separately, since they differ a thousandfold. A sample is the time beyond the run
 * that the holder's cost expects, so a request is never late only because it is long. Thread-safe.
 */
public final class Latencies {
  private static final int MAX_DISTRIBUTIONS = 4_096;
  private static final double TIMEOUT_QUANTILE = 0.95;
  private static final int TIMEOUT_FACTOR = 5;
  private static final long MIN_TIMEOUT_NANOS = 100_000_000L;
  private static final double HEDGE_QUANTILE = 0.95;
  private static final long MIN_HEDGE_NANOS = 2_000_000L;

  /** A run is not late before it has exceeded its estimate by one part in this many. */
  private static final int RUN_TOLERANCE = 4;

  private final ConcurrentMap<Key, LatencyDistribution> models = new ConcurrentSkipListMap<>();

  /** The requests whose latencies are alike. */
  public record Key(String model, int sizeClass) implements Comparable<Key> {

    @Override
    public int compareTo(Key other) {
      return sizeClass == other.sizeClass
          ? model.compareTo(other.model)
          : Integer.compare(sizeClass, other.sizeClass);
    }
  }

  /** Records how much longer than its expected run a successful attempt took. */
  public void add(long nowNanos, Key key, long nanos) {

    LatencyDistribution known = models.get(key);
    if (known == null && models.size() < MAX_DISTRIBUTIONS) {
      known = models.computeIfAbsent(key, first -> new LatencyDistribution());
    }
    if (known != null) {
      known.add(nowNanos, nanos);
    }
  }

  /**
   * Returns the attempt time-out: {@value #TIMEOUT_FACTOR} times the 95th percentile, at least 100
   * ms; -1 with too few samples. The 99th percentile is unsuitable, because the late responses of
   * one stalled node can make up 1% of the samples.
   */
  public long timeoutNanos(long nowNanos, Key key, long runNanos) {
    long quantile = quantile(nowNanos, key, runNanos, TIMEOUT_QUANTILE);
    return quantile < 0
        ? -1
        : Math.max(
            MIN_TIMEOUT_NANOS,
            TIMEOUT_FACTOR * Math.min(quantile, Long.MAX_VALUE / TIMEOUT_FACTOR));
  }

  /**
   * Returns the hedge delay, the 95th percentile (J. Dean, L. A. Barroso, "The Tail at Scale", CACM
   * 56(2), 2013); -1 with too few samples.
   */
  public long hedgeNanos(long nowNanos, Key key, long runNanos) {
    long quantile = quantile(nowNanos, key, runNanos, HEDGE_QUANTILE);
    return quantile < 0 ? -1 : Math.max(MIN_HEDGE_NANOS, quantile);
  }

  private long quantile(long nowNanos, Key key, long runNanos, double quantile) {
    LatencyDistribution known = models.get(key);
    long beyond = known == null ? -1 : known.quantileNanos(nowNanos, quantile);
    return beyond < 0 ? -1 : runNanos + Math.max(beyond, runNanos / RUN_TOLERANCE);
  }
}
