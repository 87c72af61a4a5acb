// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.certificates;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.NameScope;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NewAuthorityTest {
  private static final NodeInfo NODE =
      NodeInfo.newBuilder()
          .setNodeId("a".repeat(52))
          .setApiAddress("claimed.example:8001")
          .setMeshAddress("10.0.0.1:7700")
          .build();

  @TempDir Path dir;
  private final StringWriter err = new StringWriter();

  private PolicySnapshot policy = PolicySnapshot.EMPTY;

  private MeshAuthority replace(NodeInfo node) throws IOException {
    Files.deleteIfExists(dir.resolve(MeshAuthority.KEY_FILE));
    return new NewAuthority(dir, List.of("new.example"), new PrintWriter(err))
        .create(policy, List.of(node));
  }

  @Test
  void keepsTheFormerScopeAndTakesNoNameOnANodesWord() throws IOException {
    var _ = MeshAuthority.create(dir, NameScope.of(List.of("old.example")));

    assertThat(replace(NODE).scope().orElseThrow().named())
        .containsExactlyInAnyOrder("old.example", "new.example");
  }

  @Test
  void followsAnAuthorityWithoutAScopeWithTheHostsInUseAndListsThem() throws IOException {
    var _ = MeshAuthority.loadOrCreate(dir);

    assertThat(replace(NODE).scope().orElseThrow().named())
        .containsExactlyInAnyOrder("claimed.example", "new.example");
    assertThat(err.toString()).contains("claimed.example");
  }

  @Test
  void policyTellsTheFormerScopeIfTheCertificateIsLost(@TempDir Path lost) throws IOException {
    Identity node = Identity.generate();
    String pem =
        MeshAuthority.create(lost, NameScope.of(List.of("old.example")))
            .certify(node.publicKey(), List.of(), Instant.now());
    ResourceKey key = NodeCertificate.key(node.nodeId());
    policy =
        policy.with(
            key, new Resource(key, 1, new NodeCertificate(node.nodeId(), pem).body(), "test", 0));

    assertThat(replace(NODE).scope().orElseThrow().named())
        .containsExactlyInAnyOrder("old.example", "new.example");
  }

  @Test
  void adoptsNoTopLevelDomain() throws IOException {
    for (String host : List.of("com", "dev.", "\uff43om", "lan", "co.uk")) {
      Files.deleteIfExists(dir.resolve(MeshAuthority.CERTIFICATE_FILE));
      NodeInfo node = NODE.toBuilder().setApiAddress(host + ":8001").build();

      assertThat(replace(node).scope().orElseThrow().named())
          .as(host)
          .containsExactly("new.example");
    }
  }
}
