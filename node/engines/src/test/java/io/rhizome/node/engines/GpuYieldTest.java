// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GpuYieldTest {
  private static final long SECOND = 1_000_000_000L;

  private final GpuYield gpu = new GpuYield(0);

  @Test
  void subtractsTheTimeOfTheNodesOwnModels() {
    assertThat(yieldsAfterMinute(0, 75, 3)).isFalse();
    assertThat(yieldsAfterMinute(1, 100, 1)).isTrue();
    assertThat(yieldsAfterMinute(2, 50, 2)).isFalse();
  }

  private boolean yieldsAfterMinute(int minute, int busyPercent, int ownQuarters) {
    boolean yielding = false;
    for (int tick = 240 * minute; tick < 240 * (minute + 1); tick++) {
      yielding = gpu.update(tick * SECOND / 4, busyPercent, 0, tick % 4 < ownQuarters);
    }
    return yielding;
  }

  @Test
  void yieldsTheGpuToOtherProcessesUntilTheyFinish() {
    assertThat(gpu.update(9 * SECOND, 95, 0, false)).isFalse();
    assertThat(gpu.update(10 * SECOND, 95, 0, false)).isTrue();
    assertThat(gpu.update(60 * SECOND, 30, 0, false)).isTrue();
    assertThat(gpu.update(69 * SECOND, 5, 0, false)).isTrue();
    assertThat(gpu.update(70 * SECOND, 5, 0, false)).isFalse();
  }

  @Test
  void doesNotMistakeItsOwnRequestsForOtherProcesses() {
    for (int second = 0; second < 60; second++) {
      assertThat(gpu.update(second * SECOND, 100, 1, false)).isFalse();
    }
    assertThat(gpu.update(61 * SECOND, 100, 0, false)).isFalse();
  }
}
