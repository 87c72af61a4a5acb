// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rhizome.it.Checkout;
import io.rhizome.it.Digits;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A site behind 64 kbit/s, about which policy says nothing. */
final class ThinLinkIT {
  /** Covers a second series of probes, in case a busy machine spoils the first. */
  private static final Duration LIMIT = Duration.ofMinutes(5);

  @BeforeAll
  static void requireBed() throws IOException {
    WanBed.missing().ifPresent(Assumptions::abort);
  }

  @Test
  void findsTheLinkThinAndCarriesPolicyAndRequests() throws Exception {
    Checkout checkout = Checkout.find();
    try (WanBed bed = WanBed.open()) {
      WanHost port = bed.addSite("port", WanLink.ofMillis(10)).addHost();
      WanLink narrow = WanLink.ofMillis(100).withKbit(64).withQueue(Duration.ofSeconds(2));
      WanHost ship = bed.addSite("ship", narrow).addHost();
      try (WanMesh mesh = WanMesh.create(checkout, List.of(port, ship))) {
        mesh.startAll();
        mesh.awaitMembers();
        WanNode aboard = mesh.node(2);
        mesh.node(1).pushDigits();

        await()
            .atMost(LIMIT)
            .untilAsserted(() ->
                assertThat(aboard.operate("node", "ls", "--links").out())
                    .containsPattern("node-1 +port +ship .* thin +\\d+ B/s .* GB .*gossip \\d+")
                    .containsPattern("node-2 +ship +port .* thin "));

        aboard.tryToApply("kind: Tenant\nname: crew\nspec: {}\n").orThrow();
        mesh.awaitHolders(Digits.MODEL, 1);
        byte[] image = Files.readAllBytes(checkout.sevenImage());
        assertThat(aboard.post("/v2/models/digits/infer", image).statusCode()).isEqualTo(200);
        assertThat(aboard.get("/metrics").body())
            .containsPattern("rhizome_link_thin\\{.*to=\"port\".*} 1")
            .containsPattern("rhizome_link_background_bytes_total\\{.*kind=\"links\"");
      }
    }
  }
}
