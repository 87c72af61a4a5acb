// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.core.mesh.MemberAddresses;
import io.rhizome.v1.NodeInfo;
import java.util.List;
import org.junit.jupiter.api.Test;

class AdvertisedHostsTest {
  private static NodeInfo node(String host, String others) {
    return NodeInfo.newBuilder()
        .setApiAddress(host + ":8001")
        .setMeshAddress(host + ":7700")
        .putLabels(MemberAddresses.LABEL, others)
        .build();
  }

  @Test
  void aNodeGetsNoPublicAddressAndNoneOfAnotherNodeAsAFurtherOne() {
    NodeInfo desktop = node("10.0.0.1", "100.64.0.1");
    NodeInfo laptop = node("10.0.0.2", "10.0.0.1,100.64.0.1,203.0.113.9,100.64.0.2");
    AdvertisedHosts hosts = new AdvertisedHosts(List.of(desktop, laptop));

    assertThat(hosts.of(laptop)).containsExactly("10.0.0.2", "100.64.0.2");
    assertThat(hosts.of(desktop)).containsExactly("10.0.0.1");
  }
}
