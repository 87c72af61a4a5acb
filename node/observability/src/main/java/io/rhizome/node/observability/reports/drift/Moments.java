// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.drift;

import io.rhizome.v1.FeatureMoments;

/**
 * The first four central moments of a feature, which merge exactly (P. Pébay, Sandia report
 * SAND2008-6212). Not thread-safe.
 */
final class Moments {
  private double count;
  private double mean;
  private double sum2;
  private double sum3;
  private double sum4;

  /** The moments of a feature that is 1 in {@code hits} of {@code total} requests, and else 0. */
  static Moments ofShare(long hits, long total) {
    Moments share = new Moments();
    share.merge((double) hits, 1, 0, 0, 0);
    share.merge((double) (total - hits), 0, 0, 0, 0);
    return share;
  }

  void add(double value) {
    merge(1, value, 0, 0, 0);
  }

  /** Adds a summary, unless it holds a number that is not finite. */
  void add(FeatureMoments other) {
    double n = (double) other.getCount();
    double deviation = other.getDeviation();
    double squares = n * deviation * deviation;
    double cubes = squares * deviation * other.getSkewness();
    double fourths = squares * deviation * deviation * other.getKurtosis();
    if (Double.isFinite(other.getMean() + cubes + fourths)) {
      merge(n, other.getMean(), squares, cubes, fourths);
    }
  }

  private void merge(double added, double addedMean, double squares, double cubes, double fourths) {
    if (added <= 0) {
      return;
    }
    double total = count + added;
    double old = count / total;
    double fresh = added / total;
    double delta = addedMean - mean;
    double between = delta * delta * count * fresh;
    sum4 +=
        fourths
            + between * delta * delta * (old * old - old * fresh + fresh * fresh)
            + 6 * delta * delta * (old * old * squares + fresh * fresh * sum2)
            + 4 * delta * (old * cubes - fresh * sum3);
    sum3 += cubes + between * delta * (old - fresh) + 3 * delta * (old * squares - fresh * sum2);
    sum2 += squares + between;
    mean += delta * fresh;
    count = total;
  }

  double count() {
    return count;
  }

  double mean() {
    return mean;
  }

  double variance() {
    return count == 0 ? 0 : sum2 / count;
  }

  /** The variance that chance gives to {@link #variance}. Heavy tails raise it. */
  double varianceOfVariance() {
    return Math.max(0, sum4 / count - variance() * variance()) / count;
  }

  FeatureMoments toMessage(String name) {
    FeatureMoments.Builder message =
        FeatureMoments.newBuilder().setName(name).setCount((long) count).setMean(mean);
    double deviation = Math.sqrt(variance());
    if (deviation >= Float.MIN_NORMAL) {
      message
          .setDeviation((float) deviation)
          .setSkewness((float) (sum3 / sum2 / deviation))
          .setKurtosis((float) (sum4 / sum2 / variance()));
    }
    return message.build();
  }
}
