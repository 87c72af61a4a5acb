// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import org.jspecify.annotations.Nullable;

/**
 * A token bucket that refills at a constant rate. Bucket4j is not used, because it refuses a rate
 * of 0 and the largest rate that the schema allows. Not thread-safe.
 */
final class TokenBucket {
  private static final double NANOS_PER_SECOND = 1e9;

  private final double perSecond;
  private final double capacity;
  private double tokens;
  private long atNanos;

  /** Creates a full bucket. */
  TokenBucket(double perSecond, double capacity, long nowNanos) {
    this.perSecond = perSecond;
    this.capacity = capacity;
    this.tokens = capacity;
    this.atNanos = nowNanos;
  }

  /**
   * Returns the current bucket if it has these limits, else a full one that has them; null if the
   * rate is infinite, which is no limit.
   */
  static @Nullable TokenBucket of(
      @Nullable TokenBucket current, double perSecond, double capacity, long nowNanos) {
    if (Double.isInfinite(perSecond)) {
      return null;
    }
    return current != null && current.perSecond == perSecond && current.capacity == capacity
        ? current
        : new TokenBucket(perSecond, capacity, nowNanos);
  }

  /** Takes a token, if there is one. */
  boolean tryAcquire(long nowNanos) {
    boolean taken = hasToken(nowNanos);
    if (taken) {
      tokens--;
    }
    return taken;
  }

  /** Takes {@code count} tokens. The balance may become negative. */
  void charge(long count, long nowNanos) {
    refill(nowNanos);
    tokens -= count;
  }

  /** Returns the time until the next token; 0 if one is available or the rate is 0. */
  long waitNanos(long nowNanos) {
    return hasToken(nowNanos) || perSecond == 0
        ? 0
        : (long) Math.ceil((1 - tokens) / perSecond * NANOS_PER_SECOND);
  }

  /** Returns whether a token is available. */
  boolean hasToken(long nowNanos) {
    refill(nowNanos);
    return tokens >= 1;
  }

  /** Returns whether the bucket has refilled completely. */
  boolean full(long nowNanos) {
    refill(nowNanos);
    return tokens >= capacity;
  }

  private void refill(long nowNanos) {
    long passed = Math.max(0, nowNanos - atNanos);
    atNanos += passed;
    tokens = Math.min(capacity, tokens + passed / NANOS_PER_SECOND * perSecond);
  }
}
