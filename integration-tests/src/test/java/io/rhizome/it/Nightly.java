// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.time.Duration;
import java.util.SplittableRandom;

/** Support for the {@code nightly} profile, which runs endurance tests at full length. */
public final class Nightly {
  private static final boolean ON = Boolean.getBoolean("rhizome.nightly");

  /** Chooses the sample of cases that other builds run. {@code -Dseed=N} chooses another. */
  private static final long SEED = Long.getLong("seed", 1);

  private static final int SAMPLE_ONE_IN = 8;

  private Nightly() {}

  /**
   * Returns true for each case in nightly builds, and for a fixed eighth of the names in others.
   */
  public static boolean orSampled(String caseName) {
    return ON || new SplittableRandom(SEED + caseName.hashCode()).nextInt(SAMPLE_ONE_IN) == 0;
  }

  /** A duration in nightly builds; zero in others, which test until the event was seen once. */
  public static Duration only(Duration atNight) {
    return ON ? atNight : Duration.ZERO;
  }
}
