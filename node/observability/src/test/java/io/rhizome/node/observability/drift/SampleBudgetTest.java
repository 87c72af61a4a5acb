// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class SampleBudgetTest {
  private static final long SECOND = 1_000_000_000;
  private final SampleBudget budget = new SampleBudget(0);

  private long taken(String model, long nowNanos) {
    return IntStream.range(0, 5_000).filter(i -> budget.tryTake(model, nowNanos)).count();
  }

  @Test
  void takesABurstWholeAndThenTwentyASecondOfEachModel() {
    assertThat(taken("a", 0)).isEqualTo(2_000);
    assertThat(taken("a", SECOND)).isEqualTo(20);
    assertThat(taken("b", SECOND)).isEqualTo(2_000);
  }

  @Test
  void restsUntilItsWorkIsPaidFor() {
    budget.chargeWork(4 * SECOND, 0);
    assertThat(taken("a", 100 * SECOND)).isZero();
    assertThat(taken("a", 101 * SECOND)).isPositive();
  }
}
