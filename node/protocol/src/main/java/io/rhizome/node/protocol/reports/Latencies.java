// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol.reports;

import io.rhizome.v1.LatencyBuckets;

/**
 * A histogram of durations whose buckets grow by 2%, as in DDSketch (C. Masson et al., VLDB 2019).
 * Histograms merge without loss, and every quantile is within 1% of the exact one. Not thread-safe.
 */
public final class Latencies {
  private static final double GROWTH = 1.02;
  private static final double LOG_GROWTH = Math.log(GROWTH);

  /** The last bucket, which ends at about two days and also counts all longer durations. */
  private static final int LAST_BUCKET = 1_306;

  /** Spare buckets at each end, so that the array seldom grows. */
  private static final int SPARE = 16;

  /** The buckets that {@link #coarse} joins. Their middle is within 5% of all their durations. */
  private static final int COARSE_WIDTH = 5;

  private long[] counts = {};
  private int firstBucket;
  private long count;
  private long sumMicros;

  public void add(long nanos) {
    double micros = Math.max(1, nanos / 1e3);
    addToBucket((long) Math.ceil(Math.log(micros) / LOG_GROWTH), 1);
    sumMicros += Math.round(micros);
  }

  public void add(LatencyBuckets other) {
    long bucket = 0;
    for (int i = 0; i < Math.min(other.getStepsCount(), other.getCountsCount()); i++) {
      bucket += Integer.toUnsignedLong(other.getSteps(i));
      addToBucket(bucket, other.getCounts(i));
    }
    sumMicros += other.getSumMicros();
  }

  private void addToBucket(long wanted, long added) {
    int bucket = (int) Math.min(wanted, LAST_BUCKET);
    if (counts.length == 0) {
      firstBucket = bucket;
    }
    if (bucket < firstBucket || bucket >= firstBucket + counts.length) {
      int first = Math.max(0, Math.min(firstBucket, bucket - SPARE));
      long[] wider = new long[Math.max(firstBucket + counts.length, bucket + SPARE) - first];
      System.arraycopy(counts, 0, wider, firstBucket - first, counts.length);
      counts = wider;
      firstBucket = first;
    }
    counts[bucket - firstBucket] += added;
    count += added;
  }

  public long count() {
    return count;
  }

  /** Returns the duration that a share of all does not exceed, such as 0.99; 0 if there is none. */
  public long quantileMicros(double share) {
    long left = Math.max(1, (long) Math.ceil(share * count));
    for (int i = 0; i < counts.length; i++) {
      left -= counts[i];
      if (left <= 0) {
        return Math.round(2 * Math.pow(GROWTH, firstBucket + i) / (1 + GROWTH));
      }
    }
    return 0;
  }

  /** The buckets, for reports that travel or are stored. */
  public LatencyBuckets toBuckets() {
    LatencyBuckets.Builder buckets = LatencyBuckets.newBuilder().setSumMicros(sumMicros);
    int previous = 0;
    for (int i = 0; i < counts.length; i++) {
      if (counts[i] != 0) {
        buckets.addSteps(firstBucket + i - previous).addCounts(counts[i]);
        previous = firstBucket + i;
      }
    }
    return buckets.build();
  }

  /** Moves each count to the middle of five buckets, which takes a fifth of the bytes. */
  static LatencyBuckets coarse(LatencyBuckets buckets) {
    Latencies coarse = new Latencies();
    long bucket = 0;
    for (int i = 0; i < buckets.getStepsCount(); i++) {
      bucket += buckets.getSteps(i);
      coarse.addToBucket(bucket - bucket % COARSE_WIDTH + COARSE_WIDTH / 2, buckets.getCounts(i));
    }
    coarse.sumMicros = buckets.getSumMicros();
    return coarse.toBuckets();
  }

  /** Returns the same buckets with their usual quantiles, for an answer. */
  public static LatencyBuckets withQuantiles(LatencyBuckets buckets) {
    Latencies latencies = new Latencies();
    latencies.add(buckets);
    return buckets.toBuilder()
        .setP50Micros(latencies.quantileMicros(0.5))
        .setP90Micros(latencies.quantileMicros(0.9))
        .setP99Micros(latencies.quantileMicros(0.99))
        .build();
  }
}
