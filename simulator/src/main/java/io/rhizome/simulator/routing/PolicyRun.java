// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

/**
 * The result of one policy with one seed.
 *
 * @param policy the policy as the user wrote it
 * @param seed the random seed
 * @param requests the number of measured requests
 * @param failed the number of measured requests that failed
 * @param meanMillis the mean latency of successful requests
 * @param p50Millis the median latency, counting failures as infinite
 * @param p99Millis the 99th percentile; infinite if more than 1% failed
 * @param hash a hash of all completion times, equal for identical runs
 */
public record PolicyRun(
    String policy,
    long seed,
    long requests,
    long failed,
    double meanMillis,
    double p50Millis,
    double p99Millis,
    long hash) {
  private static final double NANOS_PER_MILLI = 1e6;
  private static final double P50 = 0.5;
  private static final double P99 = 0.99;

  /** Summarizes the statistics of a run. */
  public static PolicyRun of(String policy, long seed, RequestStatistics found) {
    return new PolicyRun(
        policy,
        seed,
        found.requests(),
        found.failed(),
        found.meanNanos() / NANOS_PER_MILLI,
        found.quantileNanos(P50) / NANOS_PER_MILLI,
        found.quantileNanos(P99) / NANOS_PER_MILLI,
        found.hash());
  }

  /** Returns the percentage of failed requests. */
  public double failedPercent() {
    return requests == 0 ? 0 : 100.0 * failed / requests;
  }
}
