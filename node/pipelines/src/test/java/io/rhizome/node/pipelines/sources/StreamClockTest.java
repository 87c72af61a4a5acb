// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class StreamClockTest {
  private static final long MILLI = 1_000_000;

  private final StreamClock clock = new StreamClock(200 * MILLI);

  private long lagMillis(long stampMillis, long arrivalMillis) {
    var _ = clock.advance(1_000 * stampMillis);
    return clock.arrive(arrivalMillis * MILLI) / MILLI;
  }

  @Test
  void theEarliestFrameIsOnTime() {
    assertThat(lagMillis(0, 5_000)).isZero();
    assertThat(lagMillis(1_000, 5_010)).isZero();
    assertThat(lagMillis(6_000, 15_010)).isEqualTo(4_990);
    assertThat(lagMillis(12_000, 16_010)).isZero();
  }

  @Test
  void aSlowCrystalCausesNoLagInADay() {
    for (long second = 0; second < 86_400; second++) {
      assertThat(lagMillis(second * 9_999 / 10, second * 1_000)).isLessThan(5);
    }
  }

  @Test
  void thePositionGoesOnIfStampsJumpBackOrAreMissing() {
    assertThat(clock.advance(9_000_000L)).isEqualTo(9_000 * MILLI);
    assertThat(clock.advance(0L)).isEqualTo(9_200 * MILLI);
    assertThat(clock.advance(500_000L)).isEqualTo(9_700 * MILLI);
    assertThat(clock.advance(null)).isEqualTo(9_900 * MILLI);
  }
}
