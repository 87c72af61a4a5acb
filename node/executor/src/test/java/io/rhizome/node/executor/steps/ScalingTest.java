// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.steps.Resampling.Filter;
import org.junit.jupiter.api.Test;

class ScalingTest {
  @Test
  void fitKeepsTheLongestSideWithinItsLimit() {
    Scaling fit = new Scaling(0, 0, 800, 1_333, Filter.BILINEAR, null, null);

    assertThat(fit.scaled(new ImageSize(600, 800))).isEqualTo(new ImageSize(800, 1_066));
    assertThat(fit.scaled(new ImageSize(1_080, 1_920))).isEqualTo(new ImageSize(750, 1_333));
    assertThat(fit.scaled(new ImageSize(8_000, 10))).isEqualTo(new ImageSize(1_333, 2));
    assertThat(fit.scaled(new ImageSize(1, 60_000))).isEqualTo(new ImageSize(1, 1_333));
  }
}
