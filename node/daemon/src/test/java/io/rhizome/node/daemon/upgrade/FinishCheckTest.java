// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.origins.SignedMesh;
import io.rhizome.node.policy.resources.UpgradeStep;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FinishCheckTest {
  private static final ResourceKey UPGRADE = new ResourceKey("Upgrade", "mesh");
  private static final String UNDO = "{\"release\":\"0.7.0-undo\",\"verdict\":\"stop\"}";

  private SignedMesh mesh;

  @BeforeEach
  void found(@TempDir Path dir) throws IOException {
    mesh = SignedMesh.ofLastRelease(dir);
  }

  private KnownMember member(String name, boolean present, boolean upgraded) {
    SortedMap<String, String> labels = new TreeMap<>(Map.of("name", name));
    if (upgraded) {
      labels.put(FinishCheck.LABEL, "0.7");
    }
    return new KnownMember(mesh.identity(name).nodeId(), present, 0, labels, List.of());
  }

  private Optional<String> obstacle(KnownMember... members) {
    return FinishCheck.obstacle(mesh.store.snapshot(), List.of(members), false);
  }

  @Test
  void isDueOnceEveryMemberWasLastSeenWithThisRelease() {
    assertThat(obstacle(member("desk", true, true), member("ship", false, true))).isEmpty();
  }

  @Test
  void namesTheMembersThatMayRunTheLastReleaseAndTheRemedy() {
    assertThat(obstacle(member("desk", true, true), member("lab", true, false)).orElseThrow())
        .contains("not confirmed on lab;", "rhizome upgrade PACKAGE", "labels are too long");
    assertThat(obstacle(member("desk", true, true), member("ship", false, false)).orElseThrow())
        .contains("rhizome node retire ship");
  }

  @Test
  void aNodeWithoutPolicyCannotTell() {
    assertThat(FinishCheck.obstacle(PolicySnapshot.EMPTY, List.of(), false).orElseThrow())
        .contains("does not have the mesh's policy");
  }

  @Test
  void aLeafCannotTellAndAnUndoComesFirst() {
    assertThat(FinishCheck.obstacle(mesh.store.snapshot(), List.of(), true).orElseThrow())
        .contains("--node");
    mesh.put(UPGRADE, UNDO);
    assertThat(obstacle().orElseThrow()).contains("rhizome upgrade resume");
  }

  @Test
  void theVotersRefuseToUndoAFinishedUpgradeButNotALaterOne() {
    mesh.put(UPGRADE, "{\"release\":\"0.7.0\"}");
    String mark = new RevokedBody("release-0.6", "").text();
    mesh.commit(mesh.byOperator(Change.put(PolicySnapshot.UPGRADE_FINISHED, mark, Change.ABSENT)));

    assertThatThrownBy(() -> mesh.put(UPGRADE, UNDO)).hasMessageContaining(UpgradeStep.FINISHED);
    assertThatThrownBy(() -> mesh.delete(PolicySnapshot.UPGRADE_FINISHED))
        .hasMessageContaining(PolicySnapshot.UPGRADE_FINISHED.toString());

    mesh.put(UPGRADE, "{\"release\":\"0.7.1\"}");
    assertThat(UpgradeStep.isUndo(mesh.put(UPGRADE, UNDO).snapshot())).isTrue();
  }

  @Test
  void theVotersRefuseToFinishWhileAnUndoOrADowngradeIsInPolicy() {
    String mark = new RevokedBody("release-0.6", "").text();
    for (String upgrade : List.of(UNDO, "{\"release\":\"0.6.0\"}")) {
      mesh.put(UPGRADE, upgrade);
      assertThat(obstacle().orElseThrow()).contains("rhizome policy rm Upgrade/mesh");
      assertThatThrownBy(() -> mesh.put(PolicySnapshot.UPGRADE_FINISHED, mark))
          .hasMessageContaining("rhizome policy rm Upgrade/mesh");
    }

    mesh.put(UPGRADE, "{\"release\":\"0.7.0-rc1\"}");
    assertThat(mesh.put(PolicySnapshot.UPGRADE_FINISHED, mark).snapshot().isUpgradeFinished())
        .isTrue();
  }
}
