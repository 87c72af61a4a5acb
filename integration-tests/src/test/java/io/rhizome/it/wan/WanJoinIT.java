// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** A node joins from behind a NAT as {@code token create} says, and is then operated from afar. */
final class WanJoinIT {
  private static final Duration SOON = Duration.ofMinutes(3);
  private static final WanLink THIN =
      WanLink.ofMillis(400).withKbit(64).withQueue(Duration.ofSeconds(2)).withLoss(0.02);

  @BeforeAll
  static void requireBed() throws IOException {
    WanBed.missing().ifPresent(Assumptions::abort);
  }

  @Test
  void aNodeBehindANatJoinsOverAThinLinkGetsACertificateAndObeysOn() throws Exception {
    try (WanBed bed = WanBed.open();
        WanMesh mesh =
            WanMesh.create(
                Checkout.find(), List.of(bed.addSite("a", WanLink.ofMillis(1)).addHost()))) {
      WanSite far = bed.addNatSite("b", THIN);
      mesh.startAll();
      WanNode founder = mesh.node(1);
      String viewer = mesh.viewerKey();

      WanNode joined = mesh.join(far.addHost());
      await()
          .atMost(SOON)
          .until(() -> founder.tryToOperate("status", "--on", "node-2").out().contains("up for"));

      // The node tells all clients to retry until the policy has crossed the thin link.
      await()
          .atMost(SOON)
          .untilAsserted(() ->
              assertThat(mesh.rhizome(joined.host(), "status").err()).contains("needs an API key"));

      far.setLink(WanLink.ofMillis(10));
      founder.operate("node", "certify", "node-2");
      String model = Checkout.find().root().resolve("deploy/models/digits.onnx").toString();
      founder.operate("model", "push", model, "--name", "digits", "--on", "node-2");
      assertThat(founder.operate("model", "show", "digits", "--on", "node-2").out())
          .contains("digits");
      assertThat(founder.tryToOperate("model", "show", "digits").exit()).isEqualTo(1);
      founder.operate("model", "unload", "digits", "--on", "node-2");
      assertThat(founder.operate("model", "load", "digits", "--on", "node-2").out())
          .contains("ready: digits version 1 on node-2");
      assertThat(founder.operate("policy", "status").out())
          .containsPattern("node-2 +\\w+ +follower")
          .doesNotContain("no answer");

      String ca = mesh.directory().resolve("ca.pem").toString();
      String address = joined.host().address() + ":" + WanNode.API_PORT;
      await()
          .atMost(SOON)
          .untilAsserted(() -> {
            Command status =
                mesh.rhizome(
                    joined.host(), "status", "--node", address, "--ca", ca, "--api-key", viewer);
            assertThat(status.out()).as(status.err()).contains("node-2");
          });
    }
  }
}
