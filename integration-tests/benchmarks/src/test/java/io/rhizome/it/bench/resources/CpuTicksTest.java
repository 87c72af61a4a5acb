// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.resources;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class CpuTicksTest {
  @Test
  void sharesCountWaitingForDiskAsIdleAndGuestTimeOnce() {
    CpuTicks earlier = CpuTicks.parse("cpu  100 0 100 100 0 0 0 100 0 0");
    CpuTicks later = CpuTicks.parse("cpu  150 5 110 120 5 2 3 105 40 0");

    assertThat(later.idleShareSince(earlier)).isEqualTo(0.25);
    assertThat(later.stolenShareSince(earlier)).isEqualTo(0.05);
  }
}
