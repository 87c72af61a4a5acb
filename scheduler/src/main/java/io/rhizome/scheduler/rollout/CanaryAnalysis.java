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
 * @param maxDisagreement the allowed share of compared answers that differ, 0 to 1
 */
public record CanaryAnalysis(
    long durationNanos,
    int minRequests,
    double maxErrorIncrease,
    double maxLatencyRatio,
    double maxDisagreement) {
  /** The default of {@code maxDisagreement}. */
  public static final double MAX_DISAGREEMENT = 0.05;

  /**
   * With fewer comparisons, a version that differs in a fifth of its answers may pass by chance.
   */
  private static final int MIN_COMPARISONS = 50;

  /** With fewer comparisons, one or two differences of a good version would look certain. */
  private static final int MIN_COMPARISONS_TO_FAIL = 20;

  private static final double STANDARD_ERRORS = 3;
  private static final int MAX_PROLONGATION = 10;
  private static final List<Integer> PERCENTILES = List.of(50, 95);

  /** The allowance for scheduling noise, which dominates the latency of very fast models. */
  private static final double NOISE_MILLIS = 2;

  /** Creates an analysis with the default limit of disagreement. */
  public CanaryAnalysis(
      long durationNanos, int minRequests, double maxErrorIncrease, double maxLatencyRatio) {
    this(durationNanos, minRequests, maxErrorIncrease, maxLatencyRatio, MAX_DISAGREEMENT);
  }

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
    VersionSample baseline = sample.baseline();
    Agreement agreement = sample.agreement();
    // The failures of a broken old version are all the evidence that it will give.
    long answers =
        Math.min(
            baseline.isBroken() ? baseline.requests() : baseline.answered(),
            sample.canary().answered());
    boolean longEnough = sample.nanos() >= durationNanos;
    Optional<String> likely = violation(sample, 0);
    // Percentiles of a few requests are noise, but errors and differences forbid a skip.
    if (likely.isPresent()
        && (answers >= minRequests || sample.canary().failed() > 0 || disagrees(agreement, 0))) {
      return longEnough && answers >= (long) MAX_PROLONGATION * minRequests
          ? new Finding(Result.FAILED, likely.get())
          : new Finding(Result.UNDECIDED, "more requests must confirm that " + likely.get());
    }
    if (answers < minRequests) {
      return new Finding(
          Result.TOO_FEW_REQUESTS,
          String.format(
              Locale.ROOT,
              "each version must answer %d requests; the new one has answered %d, the old one %d%s",
              minRequests,
              sample.canary().answered(),
              baseline.answered(),
              baseline.failed() + sample.canary().failed() > 0 ? "; " + errors(sample) : ""));
    }
    int minComparisons = Math.max(minRequests, MIN_COMPARISONS);
    if (agreement.comparable() > 0
        && agreement.compared() < minComparisons
        && !baseline.isBroken()) {
      return new Finding(
          Result.TOO_FEW_REQUESTS,
          String.format(
              Locale.ROOT,
              "the answers to %d requests must be compared; %d have been",
              minComparisons,
              agreement.compared()));
    }
    String figures =
        errors(sample)
            + (baseline.isBroken() ? "" : "; " + latency(sample, 95))
            + (agreement.compared() == 0
                ? "; no answers were compared"
                : "; " + differences(agreement));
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
    if (disagrees(sample.agreement(), z)
        && (z == 0 || sample.agreement().compared() >= MIN_COMPARISONS_TO_FAIL)) {
      return Optional.of(
          String.format(
              Locale.ROOT,
              "%s (limit: %.1f%%)",
              differences(sample.agreement()),
              100 * maxDisagreement));
    }
    for (int percentile : PERCENTILES) {
      double quantile = percentile / 100.0;
      if (baseline.answered() > 0
          && !baseline.isBroken()
          && canary.quantileMillis(quantile, -z)
              > maxLatencyRatio * baseline.quantileMillis(quantile, z) + NOISE_MILLIS) {
        return Optional.of(
            String.format(
                Locale.ROOT, "%s (limit: %s times)", latency(sample, percentile), maxLatencyRatio));
      }
    }
    return Optional.empty();
  }

  private boolean disagrees(Agreement agreement, double z) {
    return agreement.different() > 0 && agreement.disagreement(-z) > maxDisagreement;
  }

  private static String differences(Agreement agreement) {
    return String.format(
        Locale.ROOT,
        "the answers differ in %.1f%% of %d compared requests",
        100 * agreement.disagreement(0),
        agreement.compared());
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
