// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

/**
 * Estimates a time that every request of an engine runs at least, from recent run times. The fewer
 * they are and the more they vary, the further the estimate lies below the shortest of them. Not
 * thread-safe.
 */
final class ShortestRun {
  private static final int SAMPLES = 64;

  /** Allows for jitter among requests of equal length. */
  private static final double MARGIN = 0.9;

  /** With so few samples of uneven length, a much shorter one is likely to come. */
  private static final int FEW_SAMPLES = 8;

  private final long[] recent = new long[SAMPLES];
  private long added;
  private long seen;
  private long withoutWait;
  private long shortestNanos;

  /** The shortest time divided by the mean. */
  private double evenness;

  /**
   * Adds the time that a request took.
   *
   * @param mayHaveWaited if true, the time counts only if it is the shortest
   */
  void add(long tookNanos, boolean mayHaveWaited) {
    seen++;
    withoutWait += mayHaveWaited ? 0 : 1;
    if (mayHaveWaited && added > 0 && tookNanos >= shortestNanos) {
      return;
    }
    recent[(int) (added++ % SAMPLES)] = tookNanos;
    int size = (int) Math.min(SAMPLES, added);
    double sum = 0;
    shortestNanos = Long.MAX_VALUE;
    for (int i = 0; i < size; i++) {
      sum += (double) recent[i];
      shortestNanos = Math.min(shortestNanos, recent[i]);
    }
    evenness = shortestNanos / Math.max(1, sum / size);
  }

  /** Returns whether the estimate rests on enough requests that did not wait. */
  boolean isSettled() {
    return withoutWait >= FEW_SAMPLES;
  }

  /** The estimate; 0 before the first sample. */
  long nanos() {
    return (long) (MARGIN * StrictMath.pow(evenness, FEW_SAMPLES / (double) seen) * shortestNanos);
  }
}
