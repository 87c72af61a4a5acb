// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

/**
 * The comparisons of both versions' answers to the same requests.
 *
 * @param comparable the answers that could have been compared; generated text cannot
 * @param compared the requests that both versions answered
 * @param different the sum of the differences, each from 0 to 1: a batch of four with one other
 *     label adds 0.25
 */
public record Agreement(long comparable, long compared, double different) {
  /** No comparisons. */
  public static final Agreement EMPTY = new Agreement(0, 0, 0);

  public Agreement {
    if (comparable < 0 || !(different >= 0 && different <= compared)) {
      throw new IllegalArgumentException(
          "a sample has a negative count, or more differences than comparisons");
    }
  }

  /** Pools two samples. */
  public Agreement plus(Agreement other) {
    return new Agreement(
        comparable + other.comparable, compared + other.compared, different + other.different);
  }

  /** The share of answers that differ, moved by {@code z} standard errors. */
  double disagreement(double z) {
    return VersionSample.wilsonBound(different, (double) compared, z);
  }
}
