// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class LateAcksTest {
  private static final long MILLI = 1_000_000L;

  private final LateAcks acks = new LateAcks();

  private OptionalLong sample(long sentMillis, long nowMillis) {
    return acks.sample(sentMillis * MILLI, nowMillis * MILLI, 40 * MILLI);
  }

  @Test
  void ignoresTheOldPingsThatAMemberAnswersEachTimeItWakes() {
    assertThat(sample(0, 40_000)).isEmpty();
    assertThat(sample(3_000, 40_001)).isEmpty();
    assertThat(sample(41_000, 41_040)).hasValue(40 * MILLI);
    assertThat(sample(50_000, 90_000)).isEmpty();
  }

  @Test
  void takesOneSampleFromTheAcksThatFollowAShortPause() {
    assertThat(sample(0, 3_000)).hasValue(3_000 * MILLI);
    assertThat(sample(1_000, 3_001)).isEmpty();
    assertThat(sample(2_900, 3_050)).isEmpty();
    assertThat(sample(3_010, 3_050)).hasValue(40 * MILLI);
  }

  @Test
  void takesEachSampleOfALinkThatHasBecomeSlow() {
    assertThat(sample(0, 900)).hasValue(900 * MILLI);
    assertThat(sample(500, 1_400)).hasValue(900 * MILLI);
  }

  @Test
  void followsALinkThatStaysSlow() {
    assertThat(sample(0, 6_000)).isEmpty();
    assertThat(sample(7_000, 13_000)).hasValue(4_080 * MILLI);
    assertThat(sample(14_000, 20_000)).hasValue(4_080 * MILLI);
  }

  @Test
  void takesOneLimitedSampleIfAMemberIsSuspendedTwiceInARow() {
    assertThat(sample(0, 40_000)).isEmpty();
    assertThat(sample(300_000, 340_000)).hasValue(4_080 * MILLI);
    assertThat(sample(301_000, 340_001)).isEmpty();
  }
}
