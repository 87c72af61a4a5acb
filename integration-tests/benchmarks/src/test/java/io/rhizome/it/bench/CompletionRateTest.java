// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CompletionRateTest {
  @ParameterizedTest
  @CsvSource({"1, 2", "1, 15", "8, 3", "8, 4"})
  void rateDoesNotDependOnTheNumberOfBatchesInTheWindow(int size, long batches) {
    long[] ends =
        LongStream.range(0, size * batches).map(i -> i / size * 100_000_000 - 7).toArray();

    assertThat(CompletionRate.perSecond(ends)).isCloseTo(10.0 * size, within(1e-9));
  }

  @Test
  void oneCallHasNoRate() {
    assertThat(CompletionRate.perSecond(new long[] {5})).isNaN();
  }
}
