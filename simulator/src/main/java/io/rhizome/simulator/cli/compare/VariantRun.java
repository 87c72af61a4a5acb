// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import io.rhizome.simulator.routing.PolicyRun;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * The figures of one variant with one seed.
 *
 * @param percentiles the latency in milliseconds at each of {@link #PERCENTS}
 * @param course equal periods of the workload; empty for a routing scenario
 */
record VariantRun(
    Variant variant,
    PolicyRun totals,
    Map<Measure, Double> measures,
    List<Double> percentiles,
    List<Period> course) {
  static final List<Double> PERCENTS =
      List.of(10.0, 50.0, 75.0, 90.0, 95.0, 97.5, 99.0, 99.5, 99.9);

  /**
   * The requests that arrived around a time. Their figures are NaN if there were none.
   *
   * @param queued the messages and requests in all queues at the nearest sample
   */
  record Period(double second, double answeredPercent, double p50Millis, double queued) {
    boolean hasRequests() {
      return !Double.isNaN(answeredPercent);
    }
  }

  /** Returns the measures that scenarios of all kinds have. */
  static Map<Measure, Double> measuresOf(PolicyRun totals) {
    Map<Measure, Double> measures = new EnumMap<>(Measure.class);
    measures.put(Measure.MEAN, totals.meanMillis());
    measures.put(Measure.P50, totals.p50Millis());
    measures.put(Measure.P99, totals.p99Millis());
    measures.put(Measure.FAILED, totals.failedPercent());
    return measures;
  }

  /** Returns a measure; NaN if this run lacks it. */
  double get(Measure measure) {
    return measures.getOrDefault(measure, Double.NaN);
  }

  boolean isOfMesh() {
    return !course.isEmpty();
  }

  String hash() {
    return Long.toHexString(totals.hash());
  }

  String replay() {
    return variant.replay(totals.seed());
  }
}
