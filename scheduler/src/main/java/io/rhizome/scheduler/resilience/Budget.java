// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.resilience;

/**
 * A token bucket for extra attempts, refilled per request and per second, as in Finagle's retry
 * budget. When peers fail, retries add a fraction to the load instead of multiplying it.
 *
 * <p>Thread-safe.
 */
public final class Budget {
  private static final double NANOS_PER_SECOND = 1e9;

  private final double perRequest;
  private final double perSecond;
  private final double burst;
  private double tokens;
  private long filledNanos;
  private boolean started;

  /**
   * Creates a full budget.
   *
   * @param perRequest tokens added per request, such as 0.2
   * @param perSecond tokens added per second
   * @param burst the bucket's capacity, at least 1
   */
  public Budget(double perRequest, double perSecond, double burst) {
    if (!(perRequest >= 0 && perSecond >= 0 && burst >= 1)) {
      throw new IllegalArgumentException(
          "budget: " + perRequest + " a request, " + perSecond + "/s, burst " + burst);
    }
    this.perRequest = perRequest;
    this.perSecond = perSecond;
    this.burst = burst;
    this.tokens = burst;
  }

  /** Adds the tokens for a new request. */
  public synchronized void onRequest() {
    tokens = Math.min(burst, tokens + perRequest);
  }

  /** Adds tokens, as far as the bucket holds them. */
  public synchronized void add(double more) {
    tokens = Math.min(burst, tokens + more);
  }

  /** Takes the token for one extra attempt; false if none is left. */
  public synchronized boolean tryTake(long nowNanos) {
    long passed = started ? nowNanos - filledNanos : 0;
    if (passed > 0) {
      tokens = Math.min(burst, tokens + passed / NANOS_PER_SECOND * perSecond);
    }
    // Threads may pass clock readings out of order. Never credit an interval twice.
    if (passed > 0 || !started) {
      filledNanos = nowNanos;
      started = true;
    }
    if (tokens < 1) {
      return false;
    }
    tokens -= 1;
    return true;
  }
}
