// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import java.util.random.RandomGenerator;

/**
 * Adds jitter to the retry hints that a node gives its clients, so that those rejected together do
 * not return together. The jitter grows with the rate of rejections, which keeps a crowd of
 * retrying clients from taking the node's processor. At 2,000 rejections a second, a hint of 100 ms
 * becomes one of 100 to 650 ms. Thread-safe.
 */
public final class RetryHints {
  /** The hint for a rejection whose cause tells no time. */
  private static final long DEFAULT_NANOS = 100_000_000L;

  /** The jitter for each rejection a second. */
  private static final long NANOS_PER_REJECTION = 250_000L;

  private static final long MAX_JITTER_NANOS = 5_000_000_000L;

  private final StartRates rates = new StartRates();

  /**
   * Records a rejection and returns its hint.
   *
   * @param earliestNanos the delay after which a retry may succeed; 0 if unknown
   */
  public synchronized long next(long nowNanos, long earliestNanos, RandomGenerator random) {
    rates.onRefusal(nowNanos);
    long least = earliestNanos > 0 ? Math.min(earliestNanos, Long.MAX_VALUE / 2) : DEFAULT_NANOS;
    double jitter = least / 2.0 + rates.refusals(nowNanos) * NANOS_PER_REJECTION;
    return least + (long) (random.nextDouble() * Math.min(MAX_JITTER_NANOS, jitter));
  }
}
