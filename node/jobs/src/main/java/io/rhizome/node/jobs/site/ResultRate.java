// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

/**
 * Observes the rate at which one site returns a job's results, which live requests, other jobs and
 * the link all lower. It counts the bytes of the items, because their sizes differ. The time until
 * the first result does not count, and old observations fade. Time is passed in. Not thread-safe.
 */
final class ResultRate {
  /** The expected rate weighs as much as an observation of this length. */
  private static final double EXPECTATION_SECONDS = 10;

  private static final double FADE_SECONDS = 120;
  private static final double STALL_SECONDS = 600;

  /** Results come in bursts, so only a pause that is longer by this counts before it has ended. */
  private static final double PAUSE_SECONDS = 45;

  private static final double NANOS_PER_SECOND = 1e9;

  private enum Phase {
    IDLE,
    STARTING,
    RUNNING
  }

  private Phase phase = Phase.IDLE;
  private long doneBytes;
  private long progressNanos;
  private long countedNanos;
  private double bytes;
  private double seconds;
  private boolean stalled;
  private long stalledNanos;

  /**
   * Takes an observation.
   *
   * @param nowDoneBytes the size of the items for which the site has returned results
   * @param hasWork whether it has items now
   * @param usualSeconds the longest pause between results that is no sign of slowness
   */
  void observe(long nowNanos, long nowDoneBytes, boolean hasWork, double usualSeconds) {
    long more = Math.max(0, nowDoneBytes - doneBytes);
    doneBytes = nowDoneBytes;
    stalled &= more == 0;
    double elapsed = (nowNanos - countedNanos) / NANOS_PER_SECOND;
    boolean overdue = phase != Phase.IDLE && elapsed > PAUSE_SECONDS + usualSeconds;
    if (overdue || (phase == Phase.RUNNING && more > 0)) {
      double kept = Math.exp(-elapsed / FADE_SECONDS);
      bytes = bytes * kept + more;
      seconds = seconds * kept + elapsed;
      countedNanos = nowNanos;
    }
    if (phase == Phase.IDLE || more > 0) {
      phase = phase == Phase.IDLE ? Phase.STARTING : Phase.RUNNING;
      progressNanos = nowNanos;
      countedNanos = nowNanos;
    }
    phase = hasWork ? phase : Phase.IDLE;
  }

  /** Notes that the site cannot be reached, which says nothing about its rate. */
  void onOutage(long nowNanos) {
    countedNanos = nowNanos;
    phase = phase == Phase.RUNNING ? Phase.STARTING : phase;
  }

  /** Notes that the site has been silent for too long. */
  void onStall(long nowNanos) {
    stalled = true;
    stalledNanos = nowNanos;
  }

  /** Stays true for a while after its items were taken back, or it would get them again. */
  boolean isStalled(long nowNanos) {
    return stalled && (nowNanos - stalledNanos) / NANOS_PER_SECOND < STALL_SECONDS;
  }

  /** Returns the rate for items of the given size. */
  double itemsPerSecond(double expected, long itemBytes) {
    return (bytes / itemBytes + expected * EXPECTATION_SECONDS) / (seconds + EXPECTATION_SECONDS);
  }

  /** Returns the time for which the site has had items and returned no result. */
  double silentSeconds(long nowNanos) {
    return phase == Phase.IDLE ? 0 : (nowNanos - progressNanos) / NANOS_PER_SECOND;
  }
}
