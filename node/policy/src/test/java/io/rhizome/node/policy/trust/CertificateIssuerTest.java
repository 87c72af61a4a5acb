// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.trust;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.certificates.NodeCertificate;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertificateIssuerTest {
  private static final NodeId DESKTOP = NodeId.ofPublicKey(new byte[] {1});

  @TempDir Path dir;

  @Test
  void certifiesAnEnrolledKeyOnlyWhileTheKeyOfTheAuthorityIsHere() throws Exception {
    Identity laptop = Identity.loadOrCreate(dir.resolve("node.key"));
    CertificateIssuer issuer = issuer(List.of(Roster.Entry.of("laptop", laptop, new TreeMap<>())));
    assertThat(issuer.issue(laptop.nodeId(), List.of("10.0.0.2"))).isEmpty();
    var _ = MeshAuthority.loadOrCreate(dir);

    X509Certificate issued =
        new NodeCertificate(
                laptop.nodeId(), issuer.issue(laptop.nodeId(), List.of("10.0.0.2")).orElseThrow())
            .decode();

    issued.verify(Identity.load(dir.resolve(MeshAuthority.KEY_FILE)).publicKey());
    assertThat(issued.getPublicKey()).isEqualTo(laptop.publicKey());
    assertThat(HostNames.hostsIn(issued, laptop.nodeId())).containsExactly("10.0.0.2");
    assertThat(issuer.issue(DESKTOP, List.of())).isEmpty();
  }

  /**
   * Threat model: a member cannot "get one for another name, a public address, or the address of a
   * member that is up".
   */
  @Test
  void aPeerGetsNoNameNoPublicAddressAndNoAddressOfAnotherMember() {
    CertificateIssuer issuer = issuer(List.of());
    NodeId laptop = NodeId.ofPublicKey(new byte[] {2});

    assertThat(issuer.claimable(laptop, List.of("bank.example", "203.0.113.9"))).isEmpty();
    assertThat(issuer.claimable(laptop, List.of("10.0.0.1", "10.0.0.2")))
        .containsExactly("10.0.0.2");
    assertThat(issuer.claimable(DESKTOP, List.of("10.0.0.1"))).containsExactly("10.0.0.1");
  }

  private CertificateIssuer issuer(List<Roster.Entry> enrolled) {
    Endpoint address = new Endpoint("10.0.0.1", 7700);
    Member desktop =
        new Member(
            DESKTOP,
            Member.Status.ALIVE,
            1,
            new NodeState(address, address, new TreeMap<>(), List.of()),
            1);
    return new CertificateIssuer(
        dir.resolve(MeshAuthority.KEY_FILE),
        () -> enrolled,
        () -> MembershipView.ofSorted(DESKTOP, 1, List.of(desktop)),
        InstantSource.system());
  }
}
