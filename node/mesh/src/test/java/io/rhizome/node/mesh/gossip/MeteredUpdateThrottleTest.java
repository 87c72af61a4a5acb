// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.gossip;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.TestLinks;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class MeteredUpdateThrottleTest {
  private static final NodeId PEER = NodeId.ofPublicKey(new byte[] {1});
  private static final Duration HEARTBEAT = Duration.ofMinutes(10);

  private final LinkProfiles links = TestLinks.between("ship", "port");
  private long nowNanos;
  private final MeteredUpdateThrottle updates = new MeteredUpdateThrottle(links, () -> nowNanos);
  private CompletableFuture<?> outcome = CompletableFuture.completedFuture("answer");
  private int exchanges;

  /** Offers a state three times, and returns the number of exchanges. */
  private int offer(String state) {
    exchanges = 0;
    for (int i = 0; i < 3; i++) {
      updates.send(
          PEER,
          "subject",
          state,
          HEARTBEAT,
          () -> {
            exchanges++;
            return outcome;
          });
    }
    return exchanges;
  }

  @Test
  void sendsEverythingOverAFreeLink() {
    assertThat(offer("same")).isEqualTo(3);
  }

  @Test
  void sendsChangesAndHeartbeatsOverAMeteredLink() {
    links.setPriced((site, other) -> true);

    assertThat(offer("first")).isEqualTo(1);
    assertThat(offer("second")).isEqualTo(1);
    assertThat(offer("second")).isZero();
    nowNanos += HEARTBEAT.toNanos();
    assertThat(offer("second")).isEqualTo(1);
  }

  @Test
  void repeatsAnExchangeThatFailed() {
    links.setPriced((site, other) -> true);
    outcome = CompletableFuture.failedFuture(new IOException("cut"));

    assertThat(offer("same")).isEqualTo(3);
  }
}
