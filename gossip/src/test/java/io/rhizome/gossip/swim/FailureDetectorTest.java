// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FailureDetectorTest {
  private static final long MILLI = 1_000_000L;

  @Test
  void aPingThatWaitedOutAnOutageInAStreamCountsLikeOneLostPacket() {
    assertThat(FailureDetector.withoutOutage(40 * MILLI, 4_000 * MILLI)).isEqualTo(280 * MILLI);
    assertThat(FailureDetector.withoutOutage(40 * MILLI, 150 * MILLI)).isEqualTo(150 * MILLI);
    assertThat(FailureDetector.withoutOutage(-1, 4_000 * MILLI)).isEqualTo(4_000 * MILLI);
  }
}
