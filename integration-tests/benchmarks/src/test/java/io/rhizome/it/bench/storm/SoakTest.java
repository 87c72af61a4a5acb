// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class SoakTest {
  @Test
  void aWarmUpAndASingleBurstAreNoGrowth() {
    List<Double> values =
        List.of(1.0, 5.0, 9.0, 10.0, 10.0, 10.0, 10.0, 10.0, 10.0, 10.0, 30.0, 10.0);

    assertThat(Soak.growth(values)).isEqualTo(1);
  }

  @Test
  void aSteadyLeakIsGrowth() {
    assertThat(Soak.growth(List.of(10.0, 20.0, 30.0, 40.0))).isEqualTo(2);
  }
}
