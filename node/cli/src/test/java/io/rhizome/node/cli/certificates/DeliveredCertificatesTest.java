// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import com.google.common.collect.Maps;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.paths.MemberAddresses;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.CertifiedHosts;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.resources.ResourceRules;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.StatusResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeliveredCertificatesTest {
  @TempDir Path dir;
  private final SortedMap<ResourceKey, Resource> policy = new TreeMap<>();

  private long version;

  /** Applies changes that pass the voters' checks of kinds and versions. */
  private long commit(List<Change> changes) {
    version++;
    for (Change change : changes) {
      Resource old = policy.remove(change.key());
      assertThat(change.expected()).isIn(Change.ANY, old == null ? Change.ABSENT : old.version());
      if (change.key().kind().equals(CertifiedHosts.KIND)) {
        assertThatNoException().isThrownBy(() -> new ResourceRules().check(change));
      }
      if (change.body() != null) {
        policy.put(change.key(), new Resource(change.key(), version, change.body(), "operator", 0));
      }
    }
    return version;
  }

  private HostRecords records() {
    return new HostRecords(new PolicySnapshot(version, policy), this::commit);
  }

  /** Prunes all certificates of these nodes. */
  private void prune(HostRecords records, NodeInfo... nodes) {
    List<NodeInfo> up = List.of(nodes);
    commit(
        DeliveredCertificates.release(
            DeliveredCertificates.surplus(new PolicySnapshot(version, policy), up, 0),
            new AdvertisedHosts(up),
            records));
  }

  private static NodeId idOf(NodeInfo node) {
    return NodeId.parse(node.getNodeId());
  }

  private NodeInfo certify(String name, String host) throws IOException {
    Identity node = Identity.loadOrCreate(dir.resolve(name));
    String pem =
        MeshAuthority.loadOrCreate(dir)
            .certify(
                Roster.Entry.of(name, node, new TreeMap<>()).key(), Set.of(host), Instant.now());
    commit(List.of(Change.put(EnrollmentKind.NODE.key(node.nodeId()), "{}", Change.ANY)));
    String body = new NodeCertificate(node.nodeId(), pem).body();
    commit(List.of(Change.put(NodeCertificate.key(node.nodeId()), body, Change.ANY)));
    return NodeInfo.newBuilder()
        .setNodeId(node.nodeId().toString())
        .setApiAddress("10.0.0.1:8001")
        .setMeshAddress("10.0.0.1:7700")
        .build();
  }

  @Test
  void theOldestGoUnlessTheirNodeIsAway() throws IOException {
    certify("away", "10.0.0.1");
    List<NodeInfo> up =
        List.of(
            certify("balanced", "front.example"),
            certify("old", "10.0.0.1"),
            certify("new", "10.0.0.1"));
    PolicySnapshot snapshot = new PolicySnapshot(4, policy);

    assertThat(DeliveredCertificates.surplus(snapshot, up, 3)).containsOnlyKeys(up.get(0));
    assertThat(DeliveredCertificates.surplus(snapshot, up, 4)).isEmpty();
  }

  @Test
  void aFurtherAddressThatTheNodeAnnouncesKeepsNoCertificateInPolicy() throws IOException {
    NodeInfo node =
        certify("vpn", "100.64.0.1").toBuilder()
            .putLabels(MemberAddresses.LABEL, "100.64.0.1")
            .build();

    prune(records(), node);

    assertThat(policy).containsOnlyKeys(EnrollmentKind.NODE.key(idOf(node)));
  }

  @Test
  void aHostOutlivesItsPrunedCertificateUntilAnOperatorCertifiesTheNodeWithoutIt()
      throws IOException {
    NodeInfo node = certify("balanced", "*.front.example");

    prune(records(), node);

    assertThat(policy).doesNotContainKey(NodeCertificate.key(idOf(node)));
    assertThat(records().hostsToKeep(idOf(node))).containsOnly("*.front.example");

    records().retain(Map.of(idOf(node), Set.of("10.0.0.1", "*.front.example")));
    assertThat(records().hostsToKeep(idOf(node))).containsOnly("*.front.example");

    records().retain(Map.of(idOf(node), Set.of("10.0.0.1")));
    assertThat(records().hostsToKeep(idOf(node))).isEmpty();
  }

  @Test
  void aNewerCertificateOverridesTheRecordBeforeAndAfterItIsPruned() throws IOException {
    prune(records(), certify("node", "old.example"));
    NodeInfo node = certify("node", "new.example");

    assertThat(records().hostsToKeep(idOf(node))).containsOnly("new.example");
    prune(records(), node);
    assertThat(records().hostsToKeep(idOf(node))).containsOnly("new.example");
  }

  @Test
  void fiveThousandNodesKeepTwoHostsEachAndAFullRecordTakesNoMore() {
    Random random = new Random(1);
    Map<NodeId, Set<String>> hosts = new TreeMap<>();
    for (int i = 0; i < 5_000; i++) {
      byte[] id = new byte[NodeId.BYTES];
      random.nextBytes(id);
      commit(List.of(Change.put(EnrollmentKind.NODE.key(NodeId.of(id)), "{}", Change.ABSENT)));
      hosts.put(
          NodeId.of(id),
          Set.of("node-%d.vessels.fleet.example.org".formatted(i), "inference.fleet.example.org"));
    }
    NodeId first = hosts.keySet().iterator().next();

    assertThat(records().write(hosts)).hasSize(5_000);
    assertThat(policy).hasSize(5_032);
    assertThat(records().write(Map.of(first, Set.of("x".repeat(30_000))))).isEmpty();
    assertThat(Maps.toMap(hosts.keySet(), records()::hostsToKeep)).isEqualTo(hosts);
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
