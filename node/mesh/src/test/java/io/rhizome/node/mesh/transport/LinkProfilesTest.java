// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.link.LinkEstimate;
import org.junit.jupiter.api.Test;

final class LinkProfilesTest {
  private static final long SECOND = 1_000_000_000L;
  private static final NodeId PEER = NodeId.of(new byte[NodeId.BYTES]);

  private final LinkProfiles links = TestLinks.between("ship", "office");
  private final LinkEstimate link = links.traffic().to(PEER).orElseThrow().estimate();

  @Test
  void aHandshakeInAFullQueueMakesALinkThinForAMinuteAndOnlyForItsPaths() {
    link.onRoundTrip(2 * SECOND, 0);
    link.onHandshake(0, 3 * SECOND);

    assertThat(links.forPaths(59 * SECOND, PEER).thin()).isTrue();
    assertThat(links.forPaths(60 * SECOND, PEER).thin()).isFalse();
    assertThat(links.to(PEER).isMetered()).isFalse();
  }

  @Test
  void aSatelliteThatLosesAPacketIsNotCrowded() {
    link.onRoundTrip(SECOND, 0);
    link.onHandshake(0, 1_800_000_000);

    assertThat(links.forPaths(0, PEER).thin()).isFalse();
  }

  @Test
  void aLinkWithShortRoundTripsIsNotCrowdedAfterAnOutage() {
    link.onRoundTrip(SECOND / 10, 0);
    link.onHandshake(0, 3 * SECOND);

    assertThat(links.forPaths(0, PEER).thin()).isFalse();
  }
}
