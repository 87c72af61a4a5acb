// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.admission;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LongSummaryStatistics;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RetryHintsTest {
  private static final long MILLI = 1_000_000L;

  private final RetryHints hints = new RetryHints();
  private final Random random = new Random(1);

  private LongSummaryStatistics hintsEvery(long gapNanos, long earliestNanos) {
    return LongStream.range(0, 4_000)
        .map(i -> hints.next(i * gapNanos, earliestNanos, random))
        .summaryStatistics();
  }

  @Test
  void spreadsRareRejectionsOverHalfTheirDelay() {
    LongSummaryStatistics found = hintsEvery(10_000 * MILLI, 1_000 * MILLI);

    assertThat(found.getMin()).isBetween(1_000 * MILLI, 1_010 * MILLI);
    assertThat(found.getMax()).isBetween(1_490 * MILLI, 1_501 * MILLI);
  }

  @Test
  void spreadsACrowdFurther() {
    LongSummaryStatistics found = hintsEvery(MILLI / 2, 0);

    assertThat(found.getMin()).isGreaterThanOrEqualTo(100 * MILLI);
    assertThat(found.getMax()).isBetween(600 * MILLI, 650 * MILLI);
  }

  @Test
  void addsAtMostFiveSeconds() {
    assertThat(hintsEvery(1, 60_000 * MILLI).getMax()).isLessThanOrEqualTo(65_000 * MILLI);
    assertThat(hints.next(0, Long.MAX_VALUE, random)).isPositive();
  }
}
