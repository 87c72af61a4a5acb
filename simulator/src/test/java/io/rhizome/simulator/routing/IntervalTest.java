// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import org.junit.jupiter.api.Test;

class IntervalTest {
  @Test
  void pairsShowADifferenceThatTheSpreadOfSeedsHides() {
    List<Double> first = List.of(100.0, 200.0, 300.0);
    List<Double> second = List.of(109.0, 210.0, 311.0);

    Interval beyond = Interval.ofDifferences(second, first);

    assertThat(Interval.of(first).isBelow(Interval.of(second))).isFalse();
    assertThat(beyond.mean()).isEqualTo(10);
    assertThat(beyond.half()).isCloseTo(4.303 / Math.sqrt(3), within(1e-9));
  }

  @Test
  void refusesSamplesThatAreNoPairs() {
    assertThatThrownBy(() -> Interval.ofDifferences(List.of(1.0), List.of(1.0, 2.0)))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
