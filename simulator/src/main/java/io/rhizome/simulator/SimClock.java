// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator;

/** The monotonic clock of one host, with its own origin and drift. */
final class SimClock {
  private static final long MILLION = 1_000_000;

  /** The true time and the local time at the last call of {@link #set}. */
  private long trueZero;

  private long localZero;
  private long driftPpm;

  /**
   * Steps the clock forward and sets its drift. The clock never runs backwards.
   *
   * @param stepNanos the size of the step, 0 or more
   * @param ppm the drift in parts per million; negative for a slow clock
   * @throws IllegalArgumentException if the step is negative or the drift exceeds 25%
   */
  void set(long nowNanos, long stepNanos, long ppm) {
    if (stepNanos < 0) {
      throw new IllegalArgumentException("a monotonic clock cannot step back: " + stepNanos);
    }
    if (Math.abs(ppm) > MILLION / 4) {
      throw new IllegalArgumentException("drift must be within 250,000 ppm: " + ppm);
    }
    localZero = local(nowNanos) + stepNanos;
    trueZero = nowNanos;
    driftPpm = ppm;
  }

  /** Converts true time to local time. */
  long local(long trueNanos) {
    long since = trueNanos - trueZero;
    return localZero + since + since / MILLION * driftPpm + since % MILLION * driftPpm / MILLION;
  }

  /**
   * Returns the earliest true time, not before now, at which the clock has reached {@code
   * localNanos}.
   */
  long moment(long nowNanos, long localNanos) {
    if (localNanos == Long.MAX_VALUE) {
      return Long.MAX_VALUE;
    }
    long ahead = localNanos - localZero;
    long moment = trueZero + ahead;
    if (driftPpm != 0) {
      long guess = trueZero + (long) (ahead * (1.0 / (1.0 + driftPpm / 1e6)));
      // Correct the floating-point error of a few nanoseconds.
      while (local(guess) >= localNanos) {
        guess--;
      }
      while (local(guess) < localNanos) {
        guess++;
      }
      moment = guess;
    }
    return Math.max(nowNanos, moment);
  }
}
