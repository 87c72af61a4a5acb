// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The outcomes of the requests that one version got.
 *
 * @param modelErrors the failed requests that the model itself refused or failed; 0 in a peer's
 *     sample
 * @param latencies the number of answered requests by {@linkplain #bucket bucket}
 */
public record VersionSample(long failed, long modelErrors, SortedMap<Integer, Long> latencies) {
  /** The number of buckets. They grow by a tenth each, from 0.1 ms to six minutes. */
  public static final int BUCKETS = 160;

  /** No requests. */
  public static final VersionSample EMPTY = new VersionSample(0, new TreeMap<>());

  private static final double FIRST_MILLIS = 0.1;
  private static final double GROWTH = 1.1;

  public VersionSample {
    latencies = Collections.unmodifiableSortedMap(new TreeMap<>(latencies));
    if (failed < 0
        || latencies.entrySet().stream()
            .anyMatch(
                count -> count.getKey() < 0 || count.getKey() >= BUCKETS || count.getValue() < 0)) {
      throw new IllegalArgumentException("a sample has a negative count or an unknown bucket");
    }
  }

  /** Creates a sample whose failures have unknown causes. */
  public VersionSample(long failed, SortedMap<Integer, Long> latencies) {
    this(failed, 0, latencies);
  }

  /** The bucket that counts a latency. */
  public static int bucket(long nanos) {
    double multiple = Math.max(1, nanos / 1e6 / FIRST_MILLIS);
    return (int)
        Math.min(BUCKETS - 1, Math.round(StrictMath.log(multiple) / StrictMath.log(GROWTH)));
  }

  VersionSample plus(VersionSample other) {
    SortedMap<Integer, Long> sum = new TreeMap<>(latencies);
    other.latencies.forEach((bucket, count) -> sum.merge(bucket, count, Long::sum));
    return new VersionSample(failed + other.failed, modelErrors + other.modelErrors, sum);
  }

  /** This sample as if all requests but the model's errors had been answered at once. */
  VersionSample withoutSlowness() {
    return new VersionSample(
        modelErrors,
        modelErrors,
        new TreeMap<>(Collections.singletonMap(0, requests() - modelErrors)));
  }

  long answered() {
    return latencies.values().stream().mapToLong(Long::longValue).sum();
  }

  long requests() {
    return failed + answered();
  }

  /** The error rate, moved by {@code z} standard errors. */
  double errorRate(double z) {
    return wilsonBound((double) failed, (double) requests(), z);
  }

  /** A bound of Wilson's score interval for a share of {@code n} requests. */
  static double wilsonBound(double hits, double n, double z) {
    return (hits + z * z / 2 + z * Math.sqrt(hits * (n - hits) / n + z * z / 4)) / (n + z * z);
  }

  /** True if most requests failed. */
  boolean isBroken() {
    return failed > answered();
  }

  /**
   * A latency quantile, its rank moved by {@code z} standard errors; 0 or infinite beyond the
   * sample.
   */
  double quantileMillis(double quantile, double z) {
    double rank = answered() * quantile + z * Math.sqrt(answered() * quantile * (1 - quantile));
    if (rank <= 0) {
      return 0;
    }
    for (Map.Entry<Integer, Long> count : latencies.entrySet()) {
      rank -= count.getValue();
      if (rank <= 0) {
        return FIRST_MILLIS * StrictMath.pow(GROWTH, count.getKey());
      }
    }
    return Double.POSITIVE_INFINITY;
  }
}
