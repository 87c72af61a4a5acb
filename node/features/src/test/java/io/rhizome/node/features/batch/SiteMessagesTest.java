// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.mesh.v1.GetPartResponse;
import io.rhizome.node.jobs.cluster.SitePeer;
import io.rhizome.node.jobs.cluster.StorePhase;
import java.net.InetSocketAddress;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SiteMessagesTest {
  private static SitePeer.Part part(
      StorePhase phase, long revision, Optional<SitePeer.Group> group) {
    return new SitePeer.Part(
        InetSocketAddress.createUnresolved("127.0.0.1", 1), phase, revision, "digest", group);
  }

  private static boolean isUsed(SitePeer.Part part) {
    return SiteMessages.toMessage(part, 7).getUsed();
  }

  @Test
  void carriesEachPhase() throws Exception {
    for (StorePhase phase : StorePhase.values()) {
      SitePeer.Part part = part(phase, 3, Optional.empty());
      assertThat(SiteMessages.fromMessage(SiteMessages.toMessage(part, 7))).isEqualTo(part);
    }
  }

  @Test
  void aNodeOfAnEarlierReleaseIsOpenOnceItKnowsOfAJob() throws Exception {
    GetPartResponse.Builder old = GetPartResponse.newBuilder().setHost("127.0.0.1").setPort(1);

    assertThat(SiteMessages.fromMessage(old.build()).phase()).isEqualTo(StorePhase.CLOSED);
    assertThat(SiteMessages.fromMessage(old.setUsed(true).build()).phase())
        .isEqualTo(StorePhase.OPEN);
  }

  @Test
  void anEarlierReleaseIsToldToOpenOnlyOnceAnExistingStoreRuns() {
    assertThat(isUsed(part(StorePhase.CLOSED, 0, Optional.empty()))).isFalse();
    assertThat(isUsed(part(StorePhase.OPEN, 0, Optional.empty()))).isTrue();
    assertThat(isUsed(part(StorePhase.OPEN, 3, Optional.empty()))).isFalse();
    assertThat(isUsed(part(StorePhase.OPEN, 3, Optional.of(new SitePeer.Group("a", 1, false)))))
        .isTrue();
  }
}
