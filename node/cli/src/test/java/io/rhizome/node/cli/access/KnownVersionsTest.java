// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.store.Digest;
import io.rhizome.v1.ModelHeld;
import io.rhizome.v1.ModelSignature;
import io.rhizome.v1.NodeInfo;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class KnownVersionsTest {
  private static final Digest SIGNED = Digest.sha256(new byte[] {1});
  private static final Digest CLAIMED = Digest.sha256(new byte[] {2});
  private static final Digest AT_SEA = Digest.sha256(new byte[] {3});

  private final NodeInfo office = node("office", CLAIMED);
  private final List<NodeInfo> nodes = List.of(office, node("ship", AT_SEA));

  private static NodeInfo node(String name, Digest held) {
    return NodeInfo.newBuilder()
        .putLabels("name", name)
        .addModels(ModelHeld.newBuilder().setManifestId(held.toString()))
        .build();
  }

  private static ModelSignature version(Digest id) {
    return ModelSignature.newBuilder().setManifestId(id.toString()).build();
  }

  @Test
  void aRoutineKeepsNoIdThatAPresentNodeMerelyClaims() {
    MeshSignatures found =
        new MeshSignatures(
            Map.of(office, List.of(version(SIGNED), version(CLAIMED))), new TreeMap<>());

    assertThat(KnownVersions.of(PolicySnapshot.EMPTY, nodes, found).keptAsRoutine(List.of(SIGNED)))
        .containsExactly(AT_SEA, SIGNED);
  }

  @Test
  void namesTheNodesThatReportAnUnverifiedVersion() {
    assertThat(KnownVersions.describe(version(AT_SEA), List.of(), nodes))
        .contains("unverified, as reported by ship;");
    assertThat(KnownVersions.describe(version(AT_SEA), List.of(AT_SEA), nodes))
        .doesNotContain("unverified");
  }
}
