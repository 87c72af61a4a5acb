// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Judges the new version against the old one.
 *
 * <p>The analysis is repeated as the sample grows, so a limit that is merely exceeded would fail
 * good versions by chance. A version fails early only if the confidence intervals are a limit
 * apart. Otherwise an exceeded limit prolongs the trial, up to ten times the minimum of requests.
 *
 * @param durationNanos the shortest trial that can pass
 * @param minRequests the answers of each version that a trial needs to pass
 * @param maxErrorIncrease the allowed difference of the error rates, 0 to 1
 * @param maxLatencyRatio the allowed ratio of the medians, and of the 95th percentiles
 */
public record CanaryAnalysis(
    long durationNanos, int minRequests, double maxErrorIncrease, double maxLatencyRatio) {
  private static final double STANDARD_ERRORS = 3;
  private static final int MAX_PROLONGATION = 10;
  private static final List<Integer> PERCENTILES = List.of(50, 95);

  /** The allowance for scheduling noise, which dominates the latency of very fast models. */
  private static final double NOISE_MILLIS = 2;

  enum Result {
    TOO_FEW_REQUESTS,
    UNDECIDED,
    PASSED,
    FAILED
  }

  record Finding(Result result, String reason) {}

  Finding judge(TrialSample sample) {
    Optional<String> certain = violation(sample, STANDARD_ERRORS);
    if (certain.isPresent()) {
      return new Finding(Result.FAILED, certain.get());
    }
    long answers = Math.min(sample.baseline().answered(), sample.canary().answered());
    boolean longEnough = sample.nanos() >= durationNanos;
    Optional<String> likely = violation(sample, 0);
    // Percentiles of a few requests are noise, but their errors are a reason not to skip the wave.
    if (likely.isPresent() && (answers >= minRequests || sample.canary().failed() > 0)) {
      return longEnough && answers >= (long) MAX_PROLONGATION * minRequests
          ? new Finding(Result.FAILED, likely.get())
          : new Finding(Result.UNDECIDED, "more requests must confirm that " + likely.get());
    }
    if (answers < minRequests) {
      return new Finding(
          Result.TOO_FEW_REQUESTS,
          String.format(
              Locale.ROOT,
              "each version must answer %d requests; the new one has answered %d, the old one %d",
              minRequests,
              sample.canary().answered(),
              sample.baseline().answered()));
    }
    String figures = errors(sample) + "; " + latency(sample, 95);
    return longEnough
        ? new Finding(Result.PASSED, figures)
        : new Finding(
            Result.UNDECIDED,
            String.format(
                Locale.ROOT,
                "%.0f of %.0f s have passed; %s",
                sample.nanos() / 1e9,
                durationNanos / 1e9,
                figures));
  }

  /**
   * Describes a limit that is exceeded even with {@code z} standard errors in the canary's favour.
   */
  private Optional<String> violation(TrialSample sample, double z) {
    VersionSample baseline = sample.baseline();
    VersionSample canary = sample.canary();
    if (baseline.requests() > 0
        && canary.failed() > 0
        && canary.errorRate(-z) > baseline.errorRate(z) + maxErrorIncrease) {
      return Optional.of(
          String.format(
              Locale.ROOT,
              "%s (limit: %.2f percentage points more)",
              errors(sample),
              100 * maxErrorIncrease));
    }
    for (int percentile : PERCENTILES) {
      double quantile = percentile / 100.0;
      if (baseline.answered() > 0
          && canary.quantileMillis(quantile, -z)
              > maxLatencyRatio * baseline.quantileMillis(quantile, z) + NOISE_MILLIS) {
        return Optional.of(
            String.format(
                Locale.ROOT, "%s (limit: %s times)", latency(sample, percentile), maxLatencyRatio));
      }
    }
    return Optional.empty();
  }

  private static String errors(TrialSample sample) {
    return String.format(
        Locale.ROOT,
        "the new version failed %d of %d requests, the old one %d of %d",
        sample.canary().failed(),
        sample.canary().requests(),
        sample.baseline().failed(),
        sample.baseline().requests());
  }

  private static String latency(TrialSample sample, int percentile) {
    return String.format(
        Locale.ROOT,
        "p%d latency is %.1f ms, against %.1f ms of the old version",
        percentile,
        sample.canary().quantileMillis(percentile / 100.0, 0),
        sample.baseline().quantileMillis(percentile / 100.0, 0));
  }
}
