// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Bounds the sampling of requests: 20 a second for each model, and a hundredth of one core for all.
 * Both can be saved up, so a short burst is sampled whole. Thread-safe.
 */
final class SampleBudget {
  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long BURST_NANOS = 2_000 * INTERVAL_NANOS;
  private static final int REST_FACTOR = 100;
  private static final long WORK_BURST_NANOS = REST_FACTOR * TimeUnit.SECONDS.toNanos(3);
  private static final int MAX_MODELS = 1_024;

  /** The times until which the samples and the work so far are paid for. */
  private final Map<String, Long> paidUntil = new HashMap<>();

  private long workPaidUntil;

  SampleBudget(long nowNanos) {
    workPaidUntil = nowNanos;
  }

  synchronized boolean tryTake(String model, long nowNanos) {
    long owed = Math.max(0, paidUntil.getOrDefault(model, nowNanos) - nowNanos);
    if (owed >= BURST_NANOS || workPaidUntil - nowNanos >= WORK_BURST_NANOS) {
      return false;
    }
    if (paidUntil.size() >= MAX_MODELS) {
      paidUntil.clear();
    }
    paidUntil.put(model, nowNanos + owed + INTERVAL_NANOS);
    return true;
  }

  synchronized void chargeWork(long workNanos, long nowNanos) {
    workPaidUntil = nowNanos + Math.max(0, workPaidUntil - nowNanos) + REST_FACTOR * workNanos;
  }
}
