// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rhizome.it.Checkout;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/** Real multicast DNS, in a network of the test's own. */
final class WanMovesIT {
  @Test
  void twoNodesThatBothMoveWhileOffFindEachOtherAndCallBack() throws Exception {
    WanBed.missing().ifPresent(Assumptions::abort);
    try (WanBed bed = WanBed.open()) {
      WanSite home = bed.addNatSite("home", WanLink.UNSHAPED);
      try (WanMesh mesh =
          WanMesh.create(Checkout.find(), List.of(home.addHost(), home.addHost()))) {
        mesh.startAll();
        mesh.awaitMembers();
        for (WanNode node : mesh.nodes()) {
          node.process().kill();
          node.host().changeAddress();
        }

        mesh.startAll();

        mesh.awaitMembers();
        WanHost second = mesh.node(2).host();
        await()
            .atMost(Duration.ofMinutes(3))
            .untilAsserted(() ->
                assertThat(
                        mesh.rhizome(
                                second, "doctor", mesh.directory().resolve("node-2").toString())
                            .out())
                    .contains(
                        "reaches " + second.address() + ":7700 by TCP",
                        "reaches " + second.address() + ":7700 by UDP"));
      }
    }
  }
}
