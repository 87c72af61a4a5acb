// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.RecoveryCode;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.MeshKeyBody;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.origins.SignedMesh;
import io.rhizome.node.policy.resources.UpgradeStep;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class UnprotectedPolicyTest {
  private static final ResourceKey UPGRADE = new ResourceKey("Upgrade", "mesh");
  private static final ResourceKey ROUTE = new ResourceKey("Route", "r");
  private static final ResourceKey KEY = new ResourceKey("ApiKey", "k");

  private SignedMesh mesh;

  @BeforeEach
  void found(@TempDir Path dir) throws IOException {
    mesh = new SignedMesh(dir, false);
  }

  private void assertTaken(Proposal proposal) {
    assertThatCode(() -> UnprotectedPolicy.check(mesh.store.snapshot(), proposal))
        .doesNotThrowAnyException();
  }

  private void assertRefused(Proposal proposal) {
    assertThatThrownBy(() -> UnprotectedPolicy.check(mesh.store.snapshot(), proposal))
        .hasMessageEndingWith("first run: `rhizome policy protect`");
  }

  private Proposal put(ResourceKey key, String body) {
    return mesh.byOperator(Change.put(key, body, Change.ANY));
  }

  @Test
  void refusesDocumentsKeysJoinsAndTheEndOfAnUpgrade() {
    assertRefused(put(ROUTE, "{}"));
    assertRefused(mesh.byOperator(Change.delete(ROUTE, Change.ANY)));
    assertRefused(put(KEY, "{}"));
    assertRefused(mesh.join(mesh.token(mesh.operator, 1), "ship"));
    assertRefused(put(PolicySnapshot.UPGRADE_FINISHED, "{}"));
  }

  @Test
  void takesRevocationsUnlessTheyBringAnotherChange() {
    ResourceKey node = EnrollmentKind.NODE.key(mesh.second.nodeId());
    List<Change> revocation =
        new RevokedBody("gone", "").changes(mesh.store.snapshot(), mesh.resource(node));

    assertTaken(mesh.sign(mesh.operator, Proof.By.OPERATOR, revocation));
    assertTaken(mesh.sign(mesh.second, Proof.By.NODE, revocation));
    assertTaken(put(EnrollmentKind.MESH_KEY.only(), MeshKeyBody.random()));
    assertTaken(mesh.byOperator(Change.delete(KEY, Change.ANY)));
    assertRefused(
        mesh.byOperator(Change.delete(KEY, Change.ANY), Change.put(ROUTE, "{}", Change.ANY)));
  }

  @Test
  void onlyTheRecoveryCodeAddsAnOperator() {
    Identity code = mesh.identity("code");
    mesh.commit(
        mesh.byOperator(
            SignedMesh.enrollment(EnrollmentKind.OPERATOR, RecoveryCode.OPERATOR, code)));
    Change restored = SignedMesh.enrollment(EnrollmentKind.OPERATOR, "new", mesh.identity("new"));

    assertTaken(mesh.sign(code, Proof.By.OPERATOR, List.of(restored)));
    assertRefused(mesh.byOperator(restored));
  }

  @Test
  void aRecoveredNodeGetsItsVoteAndNoOtherChange() {
    ResourceKey node = EnrollmentKind.NODE.key(mesh.second.nodeId());
    String voting = mesh.resource(node).body();
    mesh.put(
        node,
        EntryBody.of(
            EntryBody.parse(node, voting).withRights(NodeRights.ALL.withVote(NodeRights.Vote.NO))));

    assertTaken(put(node, voting));
    assertRefused(put(node, voting.replace("node-2", "renamed")));
  }

  @Test
  void anUpgradeCanBeStoppedAndUndoneButNeitherBegunNorResumed() {
    assertTaken(put(UpgradeStep.KEY, "{\"verdict\":\"stop\"}"));
    assertTaken(put(UPGRADE, "{\"release\":\"0.7.0-undo\",\"verdict\":\"stop\"}"));
    assertTaken(mesh.byOperator(Change.delete(UPGRADE, Change.ANY)));
    assertRefused(put(UPGRADE, "{\"release\":\"0.7.0\"}"));
    assertRefused(put(UpgradeStep.KEY, "{\"attempt\":2}"));
    assertRefused(put(UpgradeStep.KEY, "{\"verdict\":\"complete\"}"));
    assertRefused(put(UpgradeStep.KEY, "{"));
  }

  @Test
  void takesDeletionsOnlyWhileThereIsNoRoomForTheProtection() {
    Proposal deletion = mesh.byOperator(Change.delete(ROUTE, Change.ANY));
    int largest = PolicyLimits.MAX_BODY_BYTES;

    for (PolicySnapshot full :
        List.of(
            routes(PolicyLimits.MAX_RESOURCES, 2),
            routes(PolicyLimits.MAX_STATE_BYTES / largest, largest))) {
      assertThatCode(() -> UnprotectedPolicy.check(full, deletion)).doesNotThrowAnyException();
      assertThatThrownBy(() -> UnprotectedPolicy.check(full, put(ROUTE, "{}")))
          .hasMessageContaining("not protected yet");
      PolicySnapshot roomy = full.with(full.resources().firstKey(), null);
      assertThatThrownBy(() -> UnprotectedPolicy.check(roomy, deletion))
          .hasMessageContaining("not protected yet");
    }
  }

  private static PolicySnapshot routes(int count, int bytes) {
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
    for (int i = 0; i < count; i++) {
      ResourceKey key = new ResourceKey("Route", "r" + i);
      resources.put(key, new Resource(key, 1, "{}" + " ".repeat(bytes - 2), "", 0));
    }
    return new PolicySnapshot(1, resources);
  }
}
