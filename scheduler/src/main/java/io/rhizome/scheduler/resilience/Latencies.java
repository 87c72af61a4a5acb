// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.resilience;

import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Derives time-outs and hedge delays from the latencies of successful attempts. Tracks each model
 * separately, since models differ a thousandfold. Thread-safe.
 */
public final class Latencies {
  private static final int MAX_MODELS = 4_096;
  private static final double TIMEOUT_QUANTILE = 0.95;
  private static final int TIMEOUT_FACTOR = 5;
  private static final long MIN_TIMEOUT_NANOS = 100_000_000L;
  private static final double HEDGE_QUANTILE = 0.95;
  private static final long MIN_HEDGE_NANOS = 2_000_000L;

  private final ConcurrentMap<String, LatencyDistribution> models = new ConcurrentSkipListMap<>();

  /** Records the latency of a successful attempt. */
  public void add(long nowNanos, String model, long nanos) {
    LatencyDistribution known = models.get(model);
    if (known == null && models.size() < MAX_MODELS) {
      known = models.computeIfAbsent(model, name -> new LatencyDistribution());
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
  public long timeoutNanos(long nowNanos, String model) {
    long quantile = quantile(nowNanos, model, TIMEOUT_QUANTILE);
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
  public long hedgeNanos(long nowNanos, String model) {
    long quantile = quantile(nowNanos, model, HEDGE_QUANTILE);
    return quantile < 0 ? -1 : Math.max(MIN_HEDGE_NANOS, quantile);
  }

  private long quantile(long nowNanos, String model, double quantile) {
    LatencyDistribution known = models.get(model);
    return known == null ? -1 : known.quantileNanos(nowNanos, quantile);
  }
}
