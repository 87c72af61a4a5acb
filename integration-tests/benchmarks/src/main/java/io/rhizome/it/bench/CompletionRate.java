// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.util.Arrays;

/**
 * Estimates throughput as the least-squares slope of completed calls over time. A plain count is
 * off by up to one batch per worker, which is several percent of a short window of slow calls.
 */
final class CompletionRate {
  private CompletionRate() {}

  /**
   * Returns the calls per second.
   *
   * @param endNanos the sorted completion times of consecutive calls
   * @return NaN unless there are two different times
   */
  static double perSecond(long[] endNanos) {
    double[] seconds =
        Arrays.stream(endNanos).mapToDouble(end -> (end - endNanos[0]) / 1e9).toArray();
    double mean = Arrays.stream(seconds).average().orElse(0);
    double covariance = 0;
    double variance = 0;
    for (int i = 0; i < seconds.length; i++) {
      double offset = seconds[i] - mean;
      covariance += offset * i;
      variance += offset * offset;
    }
    return covariance / variance;
  }
}
