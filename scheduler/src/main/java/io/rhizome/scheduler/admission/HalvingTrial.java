// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

/**
 * Tests whether half of an engine's estimated slots give the same throughput. By Little's law, the
 * requests then take half as long. Not thread-safe.
 */
final class HalvingTrial {
  private static final int MIN_SAMPLES = 8;

  /** The time at half the slots, relative to that at all, that keeps 90% of the throughput. */
  private static final double MAX_RATIO = 0.56;

  private int fullSamples;
  private double fullNanos;
  private int halfSamples;
  private double halfNanos;

  /** The most requests that ran at once by evidence that does not depend on the estimate. */
  private int mostProven;

  /** Records an answer under the whole estimate, and the requests proven to have run with it. */
  void onFull(long tookNanos, int proven) {
    fullSamples++;
    fullNanos += (double) tookNanos;
    mostProven = Math.max(mostProven, proven);
  }

  /** Returns whether the estimate is in enough doubt to pay for a trial. */
  boolean isDue(int estimate) {
    return fullSamples >= MIN_SAMPLES && 3 * mostProven <= 2 * estimate;
  }

  /** Records an answer under half the estimate. Returns whether the trial is over. */
  boolean onHalf(long tookNanos, int half) {
    halfNanos += (double) tookNanos;
    return ++halfSamples >= Math.max(MIN_SAMPLES, half);
  }

  boolean isHalfEnough() {
    return halfNanos / halfSamples <= MAX_RATIO * fullNanos / fullSamples;
  }
}
