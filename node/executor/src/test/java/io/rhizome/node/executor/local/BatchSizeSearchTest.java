// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.InferenceException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntToDoubleFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BatchSizeSearchTest {

  @ParameterizedTest
  @ValueSource(doubles = {0.7, 1.4})
  void theChoiceIsUnaffectedByAMachineSpeedChangeMidSearch(double factor) throws Exception {
    for (int change = 0; change < 70; change++) {
      assertThat(search(changing(BatchSizeSearchTest::textMillis, change, factor))).isEqualTo(4);
      assertThat(search(changing(rows -> 100, change, factor))).isEqualTo(1);
    }
  }

  @Test
  void keepsSearchingPastOneSizeWithoutAGain() throws Exception {
    assertThat(search(rows -> rows == 4 ? 12 : textMillis(rows))).isEqualTo(8);
  }

  @Test
  void triesNoFurtherSizeWhenTimeIsUp() throws Exception {
    AtomicInteger sizes = new AtomicInteger(2);

    assertThat(BatchSizeSearch.mostRows(rows -> 1_000, () -> sizes.getAndDecrement() > 0))
        .isEqualTo(4);
  }

  private static double textMillis(int rows) {
    return switch (rows) {
      case 1 -> 13;
      case 2 -> 11;
      case 4 -> 10.4;
      default -> 10;
    };
  }

  /** Multiplies all times by a factor after some calls. */
  private static IntToDoubleFunction changing(
      IntToDoubleFunction millis, int calls, double factor) {
    AtomicInteger left = new AtomicInteger(calls);
    return rows -> millis.applyAsDouble(rows) * (left.getAndDecrement() > 0 ? 1 : factor);
  }

  private static int search(IntToDoubleFunction millisPerRow) throws InferenceException {
    return BatchSizeSearch.mostRows(
        rows -> (long) (1e6 * rows * millisPerRow.applyAsDouble(rows)), () -> true);
  }
}
