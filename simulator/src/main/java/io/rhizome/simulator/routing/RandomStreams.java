// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import java.util.SplittableRandom;
import java.util.random.RandomGenerator;

/**
 * Derives an independent random stream for each purpose from one seed. Extra draws from one stream
 * do not affect the others, so different routers get the same requests, service times and
 * background load.
 */
final class RandomStreams {
  private final long seed;

  RandomStreams(long seed) {
    this.seed = seed;
  }

  /** Returns a new generator at the start of the stream for this purpose and number. */
  SplittableRandom of(String purpose, int number) {
    long hash = seed * 0x9e3779b97f4a7c15L + number;
    for (int i = 0; i < purpose.length(); i++) {
      hash = (hash ^ purpose.charAt(i)) * 0x100000001b3L;
    }
    return new SplittableRandom(hash);
  }

  /** Draws from the exponential distribution with mean 1. */
  static double exponential(RandomGenerator random) {
    return -StrictMath.log(1 - random.nextDouble());
  }
}
