// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

/**
 * A holder's estimate of a model's run time: a fixed part, plus a rate times the {@linkplain
 * Request#work work}. {@link ModelRunTimes} learns it, and load reports carry it.
 *
 * @param idleNanos the time since the model last ran there
 * @param skippedQueueNanos the part of the reported queue time that only long requests wait for
 */
public record Cost(long fixedNanos, long nanosPerWork, long idleNanos, long skippedQueueNanos) {
  /** The work of one image, one second of sound or one row. A passage has about as many tokens. */
  public static final int ROW_WORK = 128;

  /** Bounds what a peer reports, so that sums and small multiples fit a long. */
  private static final long MAX_NANOS = 1L << 50;

  private static final long MIN_HALF_LIFE_NANOS = 1_000_000_000L;

  /** A long run at a slow machine is an expensive trial, so its estimate decays more slowly. */
  private static final int RUNS_PER_HALF_LIFE = 5;

  public Cost {
    fixedNanos = bound(fixedNanos);
    nanosPerWork = bound(nanosPerWork);
    idleNanos = bound(idleNanos);
    skippedQueueNanos = bound(skippedQueueNanos);
  }

  private static long bound(long nanos) {
    return Math.max(0, Math.min(MAX_NANOS, nanos));
  }

  /** Returns the same number for amounts of work that differ by less than a factor of 4. */
  public static int sizeClass(long work) {
    return (Long.SIZE - Long.numberOfLeadingZeros(work)) / 2;
  }

  /** Returns the expected run time, which is at least 1. */
  public long nanos(long work) {
    return Math.max(1, bound((long) (fixedNanos + (double) nanosPerWork * work)));
  }

  /** Returns a copy with the given idle time. */
  Cost withIdle(long nanos) {
    return new Cost(fixedNanos, nanosPerWork, nanos, skippedQueueNanos);
  }

  /**
   * Returns a node's load for a request of this size. A node that was slow once would never be
   * chosen again, so the run time decays while the model is idle there.
   */
  Load applyTo(Load load, long work) {
    long nanos = nanos(work);
    long halvings = idleNanos / Math.max(MIN_HALF_LIFE_NANOS, RUNS_PER_HALF_LIFE * nanos);
    return new Load(
        load.inFlight(),
        load.limit(),
        load.queueNanos() - (work < 2 * ROW_WORK ? skippedQueueNanos : 0),
        Math.max(1, nanos >> Math.min(Long.SIZE - 1, halvings)),
        load.steadyServiceNanos());
  }
}
