// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.prompts;

import java.util.Arrays;

/**
 * Learns how long an engine keeps a prefix. The age of a prefix is the number of bytes that the
 * engine has prefilled since it last used the prefix, because caches evict by space, not by time.
 *
 * <p>Without observations, the engine is assumed to keep everything. Not thread-safe.
 */
final class Retention {
  /** Ages below this are one class: every cache holds that much. */
  private static final double YOUNG_BYTES = 4_096;

  private static final int CLASSES_PER_DOUBLING = 4;
  private static final int CLASSES = 20 * CLASSES_PER_DOUBLING;
  private static final double SMOOTHING = 0.25;

  /** The share of bytes that is kept, for each class of age. It never rises with age. */
  private final double[] kept = new double[CLASSES];

  Retention() {
    Arrays.fill(kept, 1);
  }

  /** Returns the class of an age. */
  static int classOf(long ageBytes) {
    double doublings = StrictMath.log(Math.max(1, ageBytes / YOUNG_BYTES)) / StrictMath.log(2);
    return (int) Math.min(CLASSES - 1, doublings * CLASSES_PER_DOUBLING);
  }

  double keptShare(int ageClass) {
    return kept[ageClass];
  }

  /** Records that the engine had this share of a prefix of the given age. */
  void observe(int ageClass, double share) {
    double mean = kept[ageClass];
    mean += SMOOTHING * (Math.max(0, Math.min(1, share)) - mean);
    for (int i = 0; i < CLASSES; i++) {
      kept[i] = i < ageClass ? Math.max(kept[i], mean) : Math.min(kept[i], mean);
    }
    kept[ageClass] = mean;
  }
}
