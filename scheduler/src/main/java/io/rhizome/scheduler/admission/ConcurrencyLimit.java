// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import io.rhizome.gossip.Backoff;

/**
 * An adaptive limit on the requests in the executor. It tracks the executor's capacity, so that
 * excess requests wait in the admission queue, where they can be ordered, counted and rejected.
 *
 * <p>Uses the gradient algorithm of Netflix's concurrency-limits and Envoy's adaptive concurrency.
 * The baseline is the measured execution time, because minimum latency is meaningless if run times
 * vary. A window spans at least {@value #WINDOW_NANOS} ns and {@value #MIN_SAMPLES} requests
 * submitted since the limit last changed. After each window:
 *
 * <pre>
 * ran      = sum of run times
 * waited   = sum of times from submission to start, less {@value #WAKE_UP_NANOS} ns each
 * gradient = (1 + {@value #TOLERANCE}) * ran / (ran + waited)
 * limit    = limit * gradient           if gradient is below 1: the executor is queueing
 * limit    = limit + max(1, limit / 10) if waiting is negligible and the limit was reached
 * </pre>
 *
 * <p>Thread wake-up time is subtracted because it would dominate for models that run for
 * microseconds. If the next window reverts an increase, the pause before the next increase doubles,
 * up to 64 windows. The limit never falls below its minimum. Not thread-safe.
 */
final class ConcurrencyLimit implements SlotLimit {
  private static final long WINDOW_NANOS = 100_000_000L;
  private static final int MIN_SAMPLES = 10;
  private static final long WAKE_UP_NANOS = 500_000L;
  private static final double TOLERANCE = 0.1;
  private static final double NEGLIGIBLE_WAIT = 0.02;
  private static final double MIN_GRADIENT = 0.5;
  private static final int STEP_SHARE = 10;
  private static final Backoff PAUSE_WINDOWS = new Backoff(1, 64);

  private final int min;
  private final int max;
  private double limit;
  private long changedNanos;
  private boolean changed;
  private long windowNanos;
  private int samples;
  private double ran;
  private double took;
  private boolean reached;
  private boolean steppedUp;
  private double beforeStep;
  private int pause = 1;
  private int windowsToWait;

  /** A limit that begins at {@code initial} and stays within 1 and {@code max}. */
  ConcurrencyLimit(int initial, int max) {
    this(1, initial, max);
  }

  /** A limit that stays within {@code min}, which must be positive, and {@code max}. */
  ConcurrencyLimit(int min, int initial, int max) {
    this.min = min;
    this.max = Math.max(min, max);
    this.limit = Math.max(min, Math.min(initial, this.max));
  }

  @Override
  public int now() {
    return (int) limit;
  }

  @Override
  public void onReached() {
    reached = true;
  }

  @Override
  public void onEnd(long nowNanos, long ranNanos, long tookNanos) {
    if (changed && nowNanos - tookNanos - changedNanos < 0) {
      // The request was submitted under the previous limit. Counting it would correct twice.
      return;
    }
    if (samples == 0) {
      windowNanos = nowNanos;
    }
    samples++;
    ran += Math.max(0, ranNanos);
    took += Math.max(0, Math.max(ranNanos, tookNanos));
    if (nowNanos - windowNanos >= WINDOW_NANOS && samples >= MIN_SAMPLES) {
      double before = limit;
      adjust();
      if (limit != before) {
        changed = true;
        changedNanos = nowNanos;
      }
      samples = 0;
      ran = 0;
      took = 0;
      reached = false;
    }
  }

  private void adjust() {
    double waited = Math.max(0, took - ran - (double) samples * WAKE_UP_NANOS);
    double share = waited <= 0 ? 0 : waited / (ran + waited);
    double gradient = (1 + TOLERANCE) * (1 - share);
    double before = limit;
    if (steppedUp && share >= NEGLIGIBLE_WAIT) {
      limit = beforeStep;
      pause = (int) PAUSE_WINDOWS.next(pause);
      windowsToWait = pause;
    } else if (gradient < 1) {
      limit = Math.max(min, limit * Math.max(MIN_GRADIENT, gradient));
      pause = 1;
      windowsToWait = 1;
    } else if (reached && share < NEGLIGIBLE_WAIT && --windowsToWait <= 0) {
      limit = Math.min(max, limit + (steppedUp ? Math.max(1, limit / STEP_SHARE) : 1));
      pause = steppedUp ? 1 : pause;
    }
    steppedUp = limit > before;
    beforeStep = before;
  }
}
