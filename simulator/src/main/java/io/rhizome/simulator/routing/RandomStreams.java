// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.DoubleStream;

/**
 * Derives an independent random stream for each purpose from one seed. Extra draws from one stream
 * do not affect the others, so different routers get the same requests, service times and
 * background load.
 */
public final class RandomStreams {
  private final long seed;

  /** Creates the streams of a seed. */
  public RandomStreams(long seed) {
    this.seed = seed;
  }

  /** Returns a new generator at the start of the stream for this purpose and number. */
  public SplittableRandom of(String purpose, int number) {
    long hash = seed * 0x9e3779b97f4a7c15L + number;
    for (int i = 0; i < purpose.length(); i++) {
      hash = (hash ^ purpose.charAt(i)) * 0x100000001b3L;
    }
    return new SplittableRandom(hash);
  }

  /** Draws from the exponential distribution with mean 1. */
  public static double exponential(RandomGenerator random) {
    return -StrictMath.log(1 - random.nextDouble());
  }

  /** Returns the running sums of weights, for {@link #pick}. */
  public static double[] sums(DoubleStream weights) {
    double[] sums = weights.toArray();
    for (int i = 1; i < sums.length; i++) {
      sums[i] += sums[i - 1];
    }
    return sums;
  }

  /** Draws an index, with a chance in proportion to its weight. */
  public static int pick(RandomGenerator random, double[] sums) {
    double drawn = random.nextDouble() * sums[sums.length - 1];
    int low = 0;
    int high = sums.length - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (sums[middle] > drawn) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }
}
