// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.util.Arrays;

/** Computes medians. */
public final class Median {
  private Median() {}

  /**
   * Returns the middle value, or the mean of the middle two for an even count.
   *
   * @throws IllegalArgumentException if there are no values
   */
  public static double of(double... values) {
    if (values.length == 0) {
      throw new IllegalArgumentException("no values");
    }
    double[] sorted = values.clone();
    Arrays.sort(sorted);
    int middle = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
  }
}
