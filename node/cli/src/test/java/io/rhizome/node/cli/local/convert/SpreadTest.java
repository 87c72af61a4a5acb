// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class SpreadTest {
  private static double error(double... given) {
    Spread spread = new Spread();
    double[] pixelsAndScores = {100, 300, 600, 0.9, 0.5, 0.7};
    return spread.relativeError(spread.add(List.of(1L, 2L, 3L), pixelsAndScores, given));
  }

  @Test
  void largePixelsDoNotHideRuinedScores() {
    assertThat(error(102, 297, 604, 0.88, 0.51, 0.7)).isLessThan(0.05);
    assertThat(error(100, 300, 600, 0, 0, 0)).isGreaterThan(0.5);
  }
}
