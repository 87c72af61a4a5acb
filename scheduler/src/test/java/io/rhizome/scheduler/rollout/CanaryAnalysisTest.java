// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.scheduler.rollout.CanaryAnalysis.Result;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CanaryAnalysisTest {
  /** The old version takes 20 ms. Each round has 40 requests, and is judged. */
  @ParameterizedTest
  @CsvSource({
    "0, 0, 20, 0, 0",
    "0.02, 0.02, 20, 0, 4",
    "0, 0, 24, 0, 0",
    "0, 0.05, 20, 196, 200",
    "0, 0, 40, 200, 200",
    "0, 1, 20, 200, 200"
  })
  void failsWorseVersionsAndRarelyOthersIn200Trials(
      double oldErrors, double newErrors, double newMillis, int least, int most) {
    Random random = new Random(1);
    int failed = 0;
    for (int trial = 0; trial < 200; trial++) {
      TrialSample sample = TrialSample.EMPTY;
      Result result = Result.UNDECIDED;
      for (int round = 1;
          round < 200 && result != Result.PASSED && result != Result.FAILED;
          round++) {
        sample =
            sample.plus(
                new TrialSample(
                    round * Rollout.ROUND_NANOS,
                    RolloutMesh.sample(random, 30, oldErrors, 20),
                    RolloutMesh.sample(random, 10, newErrors, newMillis)));
        result = RolloutMesh.ANALYSIS.judge(sample).result();
      }
      assertThat(result).isIn(Result.PASSED, Result.FAILED);
      failed += result == Result.FAILED ? 1 : 0;
    }
    assertThat(failed).isBetween(least, most);
  }

  /** Both versions have answered 200 requests alike, for long enough. */
  @ParameterizedTest
  @CsvSource({
    "0, 0, 0, PASSED",
    "400, 99, 0, TOO_FEW_REQUESTS",
    "400, 100, 5, PASSED",
    "400, 100, 6, UNDECIDED",
    "400, 10, 1, UNDECIDED",
    "400, 1, 1, UNDECIDED",
    "400, 20, 20, FAILED",
    "400, 100, 12, FAILED"
  })
  void needsEnoughComparisonsIfAnyArePossible(
      long comparable, long compared, double different, Result result) {
    VersionSample answers = RolloutMesh.sample(new Random(1), 200, 0, 20);
    TrialSample sample =
        new TrialSample(
            Long.MAX_VALUE, answers, answers, new Agreement(comparable, compared, different));
    assertThat(RolloutMesh.ANALYSIS.judge(sample).result()).isEqualTo(result);
  }

  @Test
  void requestsThatBothVersionsRejectProveNothing() {
    VersionSample rejected = new VersionSample(10_000, new TreeMap<>());
    assertThat(
            RolloutMesh.ANALYSIS
                .judge(new TrialSample(Long.MAX_VALUE, rejected, rejected))
                .result())
        .isEqualTo(Result.TOO_FEW_REQUESTS);
  }
}
