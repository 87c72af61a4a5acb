// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import java.util.Comparator;

/**
 * The outcomes of both versions for the same clients during the same time.
 *
 * @param nanos the time for which the requests were split
 * @param baseline the old version
 * @param canary the new version
 * @param agreement the requests that ran on both versions
 */
public record TrialSample(
    long nanos, VersionSample baseline, VersionSample canary, Agreement agreement) {
  static final TrialSample EMPTY = new TrialSample(0, VersionSample.EMPTY, VersionSample.EMPTY);

  /** Orders the samples of one node by age. */
  static final Comparator<TrialSample> BY_SIZE =
      Comparator.comparingLong(TrialSample::requests).thenComparingLong(TrialSample::nanos);

  /** Creates a sample without comparisons. */
  public TrialSample(long nanos, VersionSample baseline, VersionSample canary) {
    this(nanos, baseline, canary, Agreement.EMPTY);
  }

  long requests() {
    return baseline.requests() + canary.requests();
  }

  /** Pools the samples of two nodes, which ran at the same time. */
  TrialSample plus(TrialSample other) {
    return new TrialSample(
        Math.max(nanos, other.nanos),
        baseline.plus(other.baseline),
        canary.plus(other.canary),
        agreement.plus(other.agreement));
  }
}
