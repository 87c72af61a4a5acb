// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.core.identity.NodeCertificate;
import io.rhizome.node.core.mesh.MemberAddresses;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.StatusResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeliveredCertificatesTest {
  @TempDir Path dir;
  private final SortedMap<ResourceKey, Resource> policy = new TreeMap<>();

  private NodeInfo certify(String name, String host) throws IOException {
    Identity node = Identity.loadOrCreate(dir.resolve(name));
    String pem =
        MeshAuthority.loadOrCreate(dir)
            .certify(
                Roster.Entry.of(name, node, new TreeMap<>()).key(), Set.of(host), Instant.now());
    ResourceKey key = NodeCertificate.key(node.nodeId());
    policy.put(
        key,
        new Resource(
            key,
            policy.size() + 1L,
            new NodeCertificate(node.nodeId(), pem).body(),
            "operator",
            0));
    return NodeInfo.newBuilder()
        .setNodeId(node.nodeId().toString())
        .setApiAddress("10.0.0.1:8001")
        .setMeshAddress("10.0.0.1:7700")
        .build();
  }

  @Test
  void theOldestGoUnlessTheirNodeIsAwayOrTheyNameAFurtherHost() throws IOException {
    certify("away", "10.0.0.1");
    List<NodeInfo> up =
        List.of(
            certify("balanced", "front.example"),
            certify("old", "10.0.0.1"),
            certify("new", "10.0.0.1"));
    PolicySnapshot snapshot = new PolicySnapshot(4, policy);

    assertThat(DeliveredCertificates.surplus(snapshot, up, 3)).containsOnlyKeys(up.get(1));
    assertThat(DeliveredCertificates.surplus(snapshot, up, 4)).isEmpty();
  }

  @Test
  void aFurtherAddressThatTheNodeAnnouncesKeepsNoCertificateInPolicy() throws IOException {
    NodeInfo node =
        certify("vpn", "100.64.0.1").toBuilder()
            .putLabels(MemberAddresses.LABEL, "100.64.0.1")
            .build();

    assertThat(DeliveredCertificates.surplus(new PolicySnapshot(1, policy), List.of(node), 0))
        .containsOnlyKeys(node);
  }

  @Test
  void onlyTheSerialNumberProvesTheDelivery() throws IOException {
    NodeId id = NodeId.parse(certify("node", "10.0.0.1").getNodeId());
    Resource issued = policy.values().iterator().next();
    String serial =
        NodeCertificate.parse(id, issued.body()).decode().getSerialNumber().toString(16);

    assertThat(
            DeliveredCertificates.isInstalled(
                issued, StatusResponse.newBuilder().setCertificateSerial(serial).build()))
        .isTrue();
    assertThat(DeliveredCertificates.isInstalled(issued, StatusResponse.getDefaultInstance()))
        .isFalse();
  }

  @Test
  void theNewestStaysBecauseItNamesTheAuthority() throws IOException {
    certify("away", "10.0.0.1");
    List<NodeInfo> up = List.of(certify("new", "10.0.0.1"));

    assertThat(DeliveredCertificates.surplus(new PolicySnapshot(2, policy), up, 1)).isEmpty();
  }
}
