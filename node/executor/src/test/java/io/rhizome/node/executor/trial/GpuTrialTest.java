// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.trial;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GpuTrialTest {
  @Test
  void acceptsRoundingButNoOtherAnswer() {
    double[] onCpu = {10, -2};

    assertThat(GpuTrial.agree(onCpu, new double[] {10.05, -2.05})).isTrue();
    assertThat(GpuTrial.agree(onCpu, new double[] {10, -2.2})).isFalse();
    assertThat(GpuTrial.agree(onCpu, new double[] {10, Double.NaN})).isFalse();
    assertThat(GpuTrial.agree(onCpu, new double[] {10})).isFalse();
  }
}
