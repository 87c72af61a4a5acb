// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * The results of a policy over all seeds, and its differences from the first policy. Differences
 * are paired by seed, which cancels the variation in requests, service times and background load.
 *
 * @param policy the policy as the user wrote it
 * @param p50Millis the median latency
 * @param p99Millis the 99th percentile
 * @param failedPercent the percentage of failed requests
 * @param p50Beyond the median minus that of the first policy, in milliseconds
 * @param p99Beyond the 99th percentile minus that of the first policy, in milliseconds
 */
public record PolicySummary(
    String policy,
    Interval p50Millis,
    Interval p99Millis,
    Interval failedPercent,
    Interval p50Beyond,
    Interval p99Beyond) {
  /**
   * Summarizes the runs of a policy.
   *
   * @param first the runs of the reference policy
   * @param own the runs of this policy
   * @throws IllegalArgumentException unless both have the same seeds in the same order
   */
  public static PolicySummary of(List<PolicyRun> first, List<PolicyRun> own) {
    if (!seeds(first).equals(seeds(own)) || own.isEmpty()) {
      throw new IllegalArgumentException("seeds " + seeds(own) + " against " + seeds(first));
    }
    return new PolicySummary(
        own.get(0).policy(),
        interval(own, PolicyRun::p50Millis),
        interval(own, PolicyRun::p99Millis),
        interval(own, PolicyRun::failedPercent),
        beyond(first, own, PolicyRun::p50Millis),
        beyond(first, own, PolicyRun::p99Millis));
  }

  private static List<Long> seeds(List<PolicyRun> runs) {
    return runs.stream().map(PolicyRun::seed).toList();
  }

  private static Interval interval(List<PolicyRun> runs, ToDoubleFunction<PolicyRun> value) {
    return Interval.of(runs.stream().mapToDouble(value).boxed().toList());
  }

  private static Interval beyond(
      List<PolicyRun> first, List<PolicyRun> own, ToDoubleFunction<PolicyRun> value) {
    List<Double> differences = new ArrayList<>();
    for (int i = 0; i < own.size(); i++) {
      differences.add(value.applyAsDouble(own.get(i)) - value.applyAsDouble(first.get(i)));
    }
    return Interval.of(differences);
  }
}
