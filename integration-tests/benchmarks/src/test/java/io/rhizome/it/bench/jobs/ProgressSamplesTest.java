// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.jobs;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class ProgressSamplesTest {
  private static final long SECOND = 1_000_000_000;

  private static ProgressSamples seen(long... doneAtSeconds) {
    ProgressSamples progress = new ProgressSamples();
    for (int i = 0; i < doneAtSeconds.length; i++) {
      progress.add(i * SECOND, doneAtSeconds[i]);
    }
    return progress;
  }

  @Test
  void onlyProgressEndsAGap() {
    ProgressSamples progress = seen(1, 2, 2, 2, 5, 4, 5, 6);
    assertThat(progress.longestGapSeconds(SECOND, 7 * SECOND)).isEqualTo(3);
    assertThat(progress.longestGapSeconds(5 * SECOND, 6 * SECOND)).isEqualTo(3);
    assertThat(progress.last()).isEqualTo(6);
  }

  @Test
  void aGapThatDoesNotEndLastsAsLongAsTheSpan() {
    assertThat(seen(1, 2, 2).longestGapSeconds(SECOND, 9 * SECOND)).isEqualTo(8);
    assertThat(seen().longestGapSeconds(SECOND, 9 * SECOND)).isEqualTo(8);
  }

  @Test
  void countsItemsFinishedWithinASpan() {
    ProgressSamples progress = seen(1, 2, 2, 7, 9);
    assertThat(progress.between(SECOND, 3 * SECOND)).isEqualTo(5);
    assertThat(progress.between(SECOND, 2 * SECOND)).isEqualTo(0);
    assertThat(progress.between(-SECOND, 9 * SECOND)).isEqualTo(9);
  }
}
