// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.MeshKey;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MeshRulesTest {
  private static final ResourceKey SITE = new ResourceKey("Site", "berlin");

  @TempDir Path dir;
  private FoundedMesh mesh;

  @BeforeEach
  void aMesh() throws Exception {
    mesh = new FoundedMesh(dir);
  }

  @Test
  void bootstrapEnrollsTheConfiguredNodesAndOperator() {
    mesh.found();

    Enrollments now = mesh.enrollments();
    assertThat(now.isNode(mesh.first.nodeId())).isTrue();
    assertThat(now.isNode(mesh.second.nodeId())).isTrue();
    assertThat(now.isOperator(mesh.operator.nodeId())).isTrue();
    assertThat(now.labels(mesh.first.nodeId())).containsEntry("region", "eu");
    assertThat(now.mesh()).contains(mesh.founding.mesh());
    assertThat(now.meshKey()).isPresent();
  }

  @Test
  void rejectsWritesBeforeBootstrap() {
    assertThatThrownBy(
            () -> mesh.propose(mesh.operator, Proof.By.OPERATOR, Change.put(SITE, "{}", 0)))
        .hasMessageContaining("being founded");
  }

  @Test
  void rejectsAForeignBootstrapAndCommitsARepeatedOneOnce() throws Exception {
    Identity strange = mesh.identity("strange");
    MeshKey.create(dir.resolve("strange.mesh.key"));
    Founding other =
        Founding.of(
            new Roster(List.of(Roster.Entry.of("node-9", strange, new TreeMap<>())), List.of()),
            MeshKey.load(dir.resolve("strange.mesh.key")));
    Proposal forged =
        Proposals.sign(
            mesh.first, Proof.By.NODE, mesh.id(), mesh.founding.mesh(), 0, other.changes());
    assertThatThrownBy(() -> mesh.store.propose(forged).toCompletableFuture().join())
        .hasMessageContaining("not how the mesh is founded");

    Proposal unsigned =
        Proposals.sign(
            strange, Proof.By.NODE, mesh.id(), mesh.founding.mesh(), 0, mesh.founding.changes());
    assertThatThrownBy(() -> mesh.store.propose(unsigned).toCompletableFuture().join())
        .hasMessageContaining("none of the first nodes signed");

    Proposal founding = mesh.founding.proposal(mesh.second, 0, new Random(2));
    mesh.store.propose(founding).toCompletableFuture().join();
    assertThat(mesh.store.propose(founding).toCompletableFuture().join()).isEqualTo(1);
    assertThatThrownBy(mesh::found).hasMessageContaining("expected version 0, found 1");
  }

  /**
   * Threat model: a caller of an open port cannot "write policy without an operator's signature".
   * An enrolled node cannot "write policy, except to replace its key or to leave".
   */
  @Test
  void onlyOperatorsOfThisMeshWrite() throws Exception {
    mesh.found();
    Identity stranger = mesh.identity("stranger");
    assertThatThrownBy(() -> mesh.propose(stranger, Proof.By.OPERATOR, Change.put(SITE, "{}", 0)))
        .hasMessageContaining("no operator of this mesh signed");
    assertThatThrownBy(() -> mesh.propose(mesh.first, Proof.By.OPERATOR, Change.put(SITE, "{}", 0)))
        .hasMessageContaining("no operator of this mesh signed");
    assertThatThrownBy(() -> mesh.propose(mesh.first, Proof.By.NODE, Change.put(SITE, "{}", 0)))
        .hasMessageContaining("a node may leave or replace its own key, nothing else");
    Proposal elsewhere =
        Proposals.sign(
            mesh.operator,
            Proof.By.OPERATOR,
            mesh.id(),
            "another",
            0,
            List.of(Change.put(SITE, "{}", 0)));
    assertThatThrownBy(() -> mesh.store.propose(elsewhere).toCompletableFuture().join())
        .hasMessageContaining("for mesh another");

    mesh.propose(mesh.operator, Proof.By.OPERATOR, Change.put(SITE, "{}", 0));
    assertThat(mesh.store.snapshot().resources()).containsKey(SITE);
  }

  @Test
  void rejectsAProposalChangedAfterSigning() {
    mesh.found();
    Proposal signed =
        Proposals.sign(
            mesh.operator,
            Proof.By.OPERATOR,
            mesh.id(),
            mesh.founding.mesh(),
            1,
            List.of(Change.put(SITE, "{}", 0)));
    Proposal changed =
        new Proposal(
            signed.id(),
            signed.mesh(),
            signed.basis(),
            List.of(Change.put(new ResourceKey("Site", "paris"), "{}", 0)),
            signed.proof());
    assertThatThrownBy(() -> mesh.store.propose(changed).toCompletableFuture().join())
        .hasMessageContaining("no operator of this mesh signed");
  }

  /** Threat model: an operator cannot "remove the last operator". */
  @Test
  void theLastOperatorAndTheMeshKeyCannotBeDeleted() {
    mesh.found();
    ResourceKey operator = EnrollmentKind.OPERATOR.key(mesh.operator.nodeId());
    assertThatThrownBy(() ->
            mesh.propose(mesh.operator, Proof.By.OPERATOR, Change.delete(operator, Change.ANY)))
        .hasMessageContaining("the last operator cannot be taken away");
    assertThatThrownBy(() ->
            mesh.propose(
                mesh.operator,
                Proof.By.OPERATOR,
                Change.delete(EnrollmentKind.MESH_KEY.only(), Change.ANY)))
        .hasMessageContaining("there must be a mesh key");
    assertThatThrownBy(() ->
            mesh.propose(
                mesh.operator,
                Proof.By.OPERATOR,
                Change.put(EnrollmentKind.MESH_KEY.only(), "{\"key\":\"00\"}", Change.ANY)))
        .hasMessageContaining("has 1 bytes, not 32");
  }

  /** Threat model: an operator cannot "change the mesh's bootstrap record". */
  @Test
  void theBootstrapRecordCannotBeChangedOrDeleted() {
    mesh.found();
    ResourceKey key = EnrollmentKind.FOUNDING.only();

    for (Change change :
        List.of(Change.put(key, "{}", Change.ANY), Change.delete(key, Change.ANY))) {
      assertThatThrownBy(() -> mesh.propose(mesh.operator, Proof.By.OPERATOR, change))
          .hasMessageContaining("not how the mesh is founded");
    }
  }

  @Test
  void readsNonCanonicalBodiesButRejectsWritingThem() {
    mesh.found();
    ResourceKey key = EnrollmentKind.NODE.key(mesh.second.nodeId());
    Resource node = Objects.requireNonNull(mesh.store.snapshot().resources().get(key));
    String other = "{\"since\":2," + node.body().substring(1);
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>(mesh.store.snapshot().resources());
    resources.put(key, new Resource(key, node.version(), other, node.author(), 0));

    assertThat(Enrollments.of(new PolicySnapshot(1, resources)).name(mesh.second.nodeId()))
        .contains("node-2");
    assertThatThrownBy(() ->
            mesh.propose(mesh.operator, Proof.By.OPERATOR, Change.put(key, other, node.version())))
        .hasMessageContaining("should be written as");
  }

  /** Threat model: a revoked node cannot "rejoin with the same key". */
  @Test
  void revocationIsPermanent() {
    mesh.found();
    ResourceKey node = EnrollmentKind.NODE.key(mesh.second.nodeId());
    String body = mesh.body(node);
    ResourceKey revoked = EnrollmentKind.REVOKED.key(mesh.second.nodeId());
    String why = new RevokedBody("node-2", "stolen").text();
    assertThatThrownBy(() ->
            mesh.propose(mesh.operator, Proof.By.OPERATOR, Change.put(revoked, why, Change.ABSENT)))
        .hasMessageContaining("must be deleted with it");

    mesh.propose(
        mesh.operator,
        Proof.By.OPERATOR,
        Change.delete(node, Change.ANY),
        Change.put(revoked, why, Change.ABSENT));

    assertThat(mesh.enrollments().isNode(mesh.second.nodeId())).isFalse();
    assertThatThrownBy(() ->
            mesh.propose(mesh.operator, Proof.By.OPERATOR, Change.put(node, body, Change.ABSENT)))
        .hasMessageContaining("was revoked");
    TokenKey token = mesh.token(1);
    assertThatThrownBy(() -> mesh.join(token, mesh.second, "node-2"))
        .hasMessageContaining("was revoked");
  }

  @Test
  void rejectsAJoinWithATakenName() {
    mesh.found();
    TokenKey token = mesh.token(1);
    assertThatThrownBy(() -> mesh.join(token, mesh.identity("joiner"), "node-1"))
        .hasMessageContaining("the name 'node-1' is taken");
  }

  @Test
  void aNodeReplacesItsOwnKeyAndNoOther() throws Exception {
    mesh.found();
    Identity next = mesh.identity("next");
    Roster.Entry old = entry(mesh.first);
    long version = mesh.version(EnrollmentKind.NODE.key(old.id()));
    Change[] changes =
        SuccessionRules.changes(old, version, next.publicKey()).toArray(new Change[0]);

    assertThatThrownBy(() -> mesh.propose(mesh.second, Proof.By.NODE, changes))
        .hasMessageContaining("a node may leave or replace its own key, nothing else");
    Proposal replacing =
        Proposals.sign(
            mesh.first, Proof.By.NODE, mesh.id(), mesh.founding.mesh(), 1, List.of(changes));
    assertThat(mesh.store.propose(replacing).toCompletableFuture().join()).isEqualTo(2);
    assertThat(mesh.store.propose(replacing).toCompletableFuture().join()).isEqualTo(2);

    Enrollments now = mesh.enrollments();
    assertThat(now.isNode(mesh.first.nodeId())).isFalse();
    assertThat(now.name(next.nodeId())).contains("node-1");
    assertThat(now.labels(next.nodeId())).containsEntry("region", "eu");
  }

  /** Threat model: an enrolled node cannot "change its own labels". */
  @Test
  void aNodeChangesItsLabelsNeitherDirectlyNorWithANewKey() throws Exception {
    mesh.found();
    Roster.Entry moved = Roster.Entry.of("node-1", mesh.first, FoundedMesh.labels("region", "us"));
    ResourceKey key = EnrollmentKind.NODE.key(moved.id());
    Change direct = Change.put(key, EntryBody.of(moved), mesh.version(key));
    List<Change> withNewKey =
        SuccessionRules.changes(moved, mesh.version(key), mesh.identity("next").publicKey());

    for (List<Change> changes : List.of(List.of(direct), withNewKey)) {
      assertThatThrownBy(
              () -> mesh.propose(mesh.first, Proof.By.NODE, changes.toArray(new Change[0])))
          .hasMessageContaining("nothing else");
    }
    assertThat(mesh.enrollments().labels(moved.id())).containsEntry("region", "eu");
  }

  /**
   * Threat model: an enrolled node cannot "write policy, except to replace its key or to leave".
   */
  @Test
  void aNodeRevokesItselfAndNoOtherAndChangesNothingBeside() throws Exception {
    mesh.found();
    Change[] leaving = departureOf(mesh.second);
    Change[] withMore = Arrays.copyOf(leaving, leaving.length + 1);
    withMore[leaving.length] = Change.put(SITE, "{}", Change.ABSENT);

    assertThatThrownBy(() -> mesh.propose(mesh.first, Proof.By.NODE, leaving))
        .hasMessageContaining("nothing else");
    assertThatThrownBy(() -> mesh.propose(mesh.second, Proof.By.NODE, withMore))
        .hasMessageContaining("nothing else");
    mesh.propose(mesh.second, Proof.By.NODE, leaving);

    assertThat(mesh.enrollments().isNode(mesh.second.nodeId())).isFalse();
    assertThat(mesh.enrollments().revoked(mesh.second.nodeId()))
        .contains(new RevokedBody("node-2", RevokedBody.RETIRED));
    assertThatThrownBy(() -> mesh.propose(mesh.second, Proof.By.NODE, withMore))
        .hasMessageContaining("does not exist");
    assertThatThrownBy(() -> mesh.propose(mesh.first, Proof.By.NODE, departureOf(mesh.first)))
        .hasMessageContaining("the last node");
  }

  private Change[] departureOf(Identity node) {
    PolicySnapshot policy = mesh.store.snapshot();
    Resource entry = policy.get(EnrollmentKind.NODE.text(), node.nodeId().toString()).orElseThrow();
    return DepartureRules.changes(policy, entry).toArray(new Change[0]);
  }

  private Roster.Entry entry(Identity identity) {
    return mesh.enrollments().nodes().stream()
        .filter(entry -> entry.id().equals(identity.nodeId()))
        .findFirst()
        .orElseThrow();
  }
}
