// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Renewers;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.v1.StatusResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DueCertificatesTest {
  private static final Instant ISSUED = Instant.parse("2027-01-01T00:00:00Z");
  private static final Set<String> HOSTS = Set.of("a.example", "10.0.0.7", "fd00::7");
  private static final Renewers NO_RENEWERS = new Renewers(List.of(), List.of());

  @TempDir Path dir;
  private final SortedMap<ResourceKey, Resource> policy = new TreeMap<>();
  private Identity node;

  @BeforeEach
  void enrollANode() throws IOException {
    node = Identity.loadOrCreate(dir.resolve("node.key"));
    put(EnrollmentKind.NODE.key(node.nodeId()), "{}");
  }

  private void put(ResourceKey key, String body) {
    policy.put(key, new Resource(key, policy.size() + 1, body, "test", 0));
  }

  private Map<NodeId, Set<String>> dueAfter(int days) {
    PolicySnapshot snapshot = new PolicySnapshot(1, policy);
    StatusResponse status = StatusResponse.newBuilder().setNodeId(node.nodeId().toString()).build();

    return Maps.toMap(
        DueCertificates.find(
            snapshot, List.of(status), NO_RENEWERS, ISSUED.plus(Duration.ofDays(days))),
        new HostRecords(snapshot, changes -> 0)::hostsToKeep);
  }

  @Test
  void aPodIsLeftToItsNextStartUnlessAnOperatorHasCertifiedIt() {
    StatusResponse machine =
        StatusResponse.newBuilder().setNodeId(node.nodeId().toString()).build();
    StatusResponse pod = machine.toBuilder().setAuthorityChain("chain").build();
    assertThat(DueCertificates.isCertifiedAtStart(new PolicySnapshot(1, policy), machine))
        .isFalse();
    assertThat(DueCertificates.isCertifiedAtStart(new PolicySnapshot(1, policy), pod)).isTrue();
    put(NodeCertificate.key(node.nodeId()), "{}");
    assertThat(DueCertificates.isCertifiedAtStart(new PolicySnapshot(1, policy), pod)).isFalse();
  }

  @Test
  void aCertificateIsDueInItsLastSixtyDaysAndKeepsItsHosts() throws IOException {
    String pem = MeshAuthority.loadOrCreate(dir).certify(node.publicKey(), HOSTS, ISSUED);
    put(NodeCertificate.key(node.nodeId()), new NodeCertificate(node.nodeId(), pem).body());

    assertThat(dueAfter(763)).isEmpty();
    assertThat(dueAfter(764)).isEqualTo(Map.of(node.nodeId(), HOSTS));
    assertThat(dueAfter(2_000)).containsOnlyKeys(node.nodeId());
  }

  @Test
  void aCertificateOfAReplacedAuthorityIsDueOnceItsNodeIsUp(@TempDir Path newer)
      throws IOException {
    String old = MeshAuthority.loadOrCreate(dir).certify(node.publicKey(), HOSTS, ISSUED);
    put(NodeCertificate.key(node.nodeId()), new NodeCertificate(node.nodeId(), old).body());
    Identity peer = Identity.loadOrCreate(dir.resolve("peer.key"));
    String fresh = MeshAuthority.loadOrCreate(newer).certify(peer.publicKey(), HOSTS, ISSUED);
    put(NodeCertificate.key(peer.nodeId()), new NodeCertificate(peer.nodeId(), fresh).body());

    assertThat(DueCertificates.find(new PolicySnapshot(3, policy), List.of(), NO_RENEWERS, ISSUED))
        .isEmpty();
    assertThat(dueAfter(0)).isEqualTo(Map.of(node.nodeId(), HOSTS));
  }

  @Test
  void onlyThePresentAuthorityRenews(@TempDir Path older) throws IOException {
    MeshAuthority present = MeshAuthority.loadOrCreate(dir);
    MeshAuthority old = MeshAuthority.loadOrCreate(older);
    String pem = present.certify(node.publicKey(), HOSTS, ISSUED);
    put(NodeCertificate.key(node.nodeId()), new NodeCertificate(node.nodeId(), pem).body());
    PolicySnapshot snapshot = new PolicySnapshot(2, policy);

    DueCertificates.requirePresentAuthority(snapshot, present);
    assertThatThrownBy(() -> DueCertificates.requirePresentAuthority(snapshot, old))
        .hasMessageContaining("the mesh's CA is '" + present.name());
  }

  @Test
  void aCertificateOutsidePolicyIsDueIfItsNodeSaysSoWhateverItsWarningsAre() {
    PolicySnapshot snapshot = new PolicySnapshot(1, policy);
    StatusResponse.Builder status = StatusResponse.newBuilder().setNodeId(node.nodeId().toString());
    StatusResponse due = status.setCertificateDue(true).build();
    StatusResponse valid =
        status.setCertificateDue(false).addWarnings("run `rhizome node certify --due`").build();

    assertThat(DueCertificates.find(snapshot, List.of(due), NO_RENEWERS, ISSUED))
        .containsOnly(node.nodeId());
    assertThat(DueCertificates.find(snapshot, List.of(valid), NO_RENEWERS, ISSUED)).isEmpty();
  }
}
