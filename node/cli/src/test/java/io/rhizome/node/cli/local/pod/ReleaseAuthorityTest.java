// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.pod;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.NameScope;
import io.rhizome.node.keys.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReleaseAuthorityTest {
  private static final ReleaseAuthority.Mesh NOT_ASKED =
      () -> {
        throw new AssertionError("the pod should start without the mesh");
      };

  @TempDir Path dir;

  @BeforeEach
  void mountSecret() throws IOException {
    Identity.loadOrCreate(dir.resolve("ca.key"));
    Files.writeString(dir.resolve("ca.names"), "example.org,203.0.113.0/24\n");
  }

  private ReleaseAuthority pod(int ordinal) throws IOException {
    Path volume = Files.createDirectories(dir.resolve("pod-" + ordinal));
    return new ReleaseAuthority(
        MeshAuthority.load(dir.resolve("ca.key")), dir, new PodDirectory(volume));
  }

  /** Founds the mesh at pod 0, and returns the chain that this pod passes on. */
  private String found() throws IOException {
    pod(0).found(List.of("mesh.shop.svc"));
    return pod(0).directory().readChain().orElse("");
  }

  @Test
  void aNewMeshSignsOnlyForItsHostsAndTheNamesOfTheSecret() throws Exception {
    found();
    MeshAuthority authority = pod(0).resolve(false, NOT_ASKED);
    assertThat(NameScope.in(authority.certificate()).orElseThrow().named())
        .containsExactlyInAnyOrder("example.org", "203.0.113.0/24", "mesh.shop.svc");
    assertThat(authority.permits("bank.example")).isFalse();
  }

  @Test
  void aPodWithoutTheChainTakesThatOfTheMeshAndKeepsIt() throws Exception {
    String chain = found();
    var root = pod(0).resolve(false, NOT_ASKED).certificate();
    assertThat(pod(1).resolve(true, () -> chain).certificate()).isEqualTo(root);
    assertThat(pod(1).resolve(false, NOT_ASKED).certificate()).isEqualTo(root);
    pod(1).directory().writeChain(chain.substring(0, 100));
    assertThat(pod(1).resolve(false, () -> chain).certificate()).isEqualTo(root);
  }

  @Test
  void aPodRefusesAMissingChainAndOneThatTheKeyDidNotSign() throws Exception {
    String chain = found();
    MeshAuthority other = MeshAuthority.create(dir.resolve("other"), NameScope.of(List.of()));
    String otherRoot =
        chain.replace(
            Pem.certificate(Pem.certificates(chain).get(1)), Pem.certificate(other.certificate()));
    for (String sent : List.of("", otherRoot, other.newChain(NameScope.of(List.of())))) {
      assertThatThrownBy(() -> pod(1).resolve(true, () -> sent))
          .hasMessageContaining("sent no certificates");
    }
  }

  @Test
  void theSecretOfAnEarlierChartKeepsItsAuthority() throws Exception {
    Files.delete(dir.resolve("ca.names"));
    assertThat(found()).isEmpty();
    assertThat(pod(0).resolve(false, NOT_ASKED).scope()).isEmpty();
    assertThat(pod(1).resolve(true, () -> "").scope()).isEmpty();
  }

  @Test
  void aMeshThatAnEarlierImageFoundedKeepsItsAuthority() throws Exception {
    ReleaseAuthority pod = pod(0);
    Files.writeString(
        pod.directory().path().resolve("ca.pem"), Pem.certificate(pod.key().certificate()));
    assertThat(pod.resolve(false, NOT_ASKED).scope()).isEmpty();
  }

  @Test
  void aPodKeepsTheChainOfAKeyFromMeshInitInPlaceOfTheFormerOne() throws Exception {
    found();
    MeshAuthority replacement = MeshAuthority.create(dir, NameScope.of(List.of()));
    for (ReleaseAuthority pod : List.of(pod(0), pod(1))) {
      assertThat(pod.resolve(false, NOT_ASKED).certificate()).isEqualTo(replacement.certificate());
      assertThat(pod.directory().readChain().flatMap(replacement::withChain))
          .map(MeshAuthority::certificate)
          .contains(replacement.certificate());
    }
  }

  @Test
  void aMalformedNameIsReportedWithItsValue() throws Exception {
    Files.writeString(dir.resolve("ca.names"), "10.0.0.0/99");
    assertThatThrownBy(this::found).hasMessageContainingAll("tls.caNames", "'10.0.0.0/99'");
  }

  @Test
  void anOperatorWithTheBareKeySignsOnlyWithTheChain() throws Exception {
    String chain = found();
    var root = pod(0).resolve(false, NOT_ASKED).certificate();
    assertThat(MeshAuthority.loadOrCreate(dir, () -> chain).scope()).isPresent();
    assertThat(MeshAuthority.certificateIn(dir)).contains(root);
    assertThatThrownBy(() -> MeshAuthority.loadOrCreate(dir, () -> ""))
        .hasMessageContaining("give --node a pod");
  }
}
