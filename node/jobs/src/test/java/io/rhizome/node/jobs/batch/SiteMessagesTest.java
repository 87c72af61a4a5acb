// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.cluster.SitePeer;
import io.rhizome.node.jobs.cluster.StorePhase;
import java.net.InetSocketAddress;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class SiteMessagesTest {
  private static SitePeer.Part part(StorePhase phase) {
    return new SitePeer.Part(
        InetSocketAddress.createUnresolved("127.0.0.1", 1), phase, 3, "digest", Optional.empty());
  }

  @Test
  void carriesEachPhase() throws Exception {
    for (StorePhase phase : StorePhase.values()) {
      SitePeer.Part part = part(phase);
      assertThat(SiteMessages.fromMessage(SiteMessages.toMessage(part, 7))).isEqualTo(part);
    }
  }
}
