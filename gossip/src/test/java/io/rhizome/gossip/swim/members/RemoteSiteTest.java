// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class RemoteSiteTest {
  private static final long MILLI = 1_000_000L;

  private final RemoteSite site = new RemoteSite("ship");

  @Test
  void theLateAckOfAMemberThatWasSuspendedIsNoSampleOfTheLink() {
    site.onRoundTrip(27_000 * MILLI, 40 * MILLI, null);
    site.onRoundTrip(0, 28_000 * MILLI, null);

    assertThat(site.rttNanos).isEqualTo(40 * MILLI);
  }

  @Test
  void followsALinkThatBecomesSlow() {
    site.onRoundTrip(-1_000 * MILLI, 40 * MILLI, null);
    site.onRoundTrip(0, 4_000 * MILLI, null);

    assertThat(site.rttNanos).isEqualTo(2_020 * MILLI);
  }
}
