// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import java.util.Arrays;
import java.util.random.RandomGenerator;

/**
 * The sorted send times of several kinds of requests. Each kind is an independent Poisson process.
 * Immutable.
 */
final class ArrivalSchedule {
  private final long[] nanos;
  private final int[] kinds;

  private ArrivalSchedule(long[] nanos, int[] kinds) {
    this.nanos = nanos;
    this.kinds = kinds;
  }

  /**
   * Generates a schedule.
   *
   * @param lengthNanos the exclusive upper bound of the send times
   * @param perSecond the rate of each kind
   */
  static ArrivalSchedule poisson(RandomGenerator random, long lengthNanos, double... perSecond) {
    double total = Arrays.stream(perSecond).sum();
    long[] nanos = new long[16];
    int[] kinds = new int[16];
    int count = 0;
    double at = gap(random, total);
    while (at < lengthNanos) {
      if (count == nanos.length) {
        nanos = Arrays.copyOf(nanos, 2 * count);
        kinds = Arrays.copyOf(kinds, 2 * count);
      }
      nanos[count] = (long) at;
      kinds[count] = kind(random.nextDouble() * total, perSecond);
      count++;
      at += gap(random, total);
    }
    return new ArrivalSchedule(Arrays.copyOf(nanos, count), Arrays.copyOf(kinds, count));
  }

  /** Picks a kind in proportion to its rate. A sum of Poisson processes is a Poisson process. */
  private static int kind(double point, double... perSecond) {
    double below = 0;
    for (int i = 0; i < perSecond.length - 1; i++) {
      below += perSecond[i];
      if (point < below) {
        return i;
      }
    }
    return perSecond.length - 1;
  }

  private static double gap(RandomGenerator random, double perSecond) {
    return -Math.log(1 - random.nextDouble()) / perSecond * 1e9;
  }

  int count() {
    return nanos.length;
  }

  /** Returns the send time of request {@code i}, in nanoseconds from the start. */
  long nanos(int i) {
    return nanos[i];
  }

  /** Returns the zero-based kind of request {@code i}. */
  int kind(int i) {
    return kinds[i];
  }
}
