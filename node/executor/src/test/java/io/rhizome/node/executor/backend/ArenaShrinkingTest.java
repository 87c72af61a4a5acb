// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ArenaShrinkingTest {
  @Test
  void shrinksOnlyAfterAnUnusuallyLargeCall() {
    ArenaShrinking shrinking = new ArenaShrinking();

    assertThat(LongStream.of(100, 150, 100, 5_000, 100).mapToObj(shrinking::isDueAfter))
        .containsExactly(false, false, false, true, false);
  }
}
