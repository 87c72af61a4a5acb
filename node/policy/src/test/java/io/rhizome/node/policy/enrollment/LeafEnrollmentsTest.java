// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.ImageFile;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.follower.FollowerPolicyStore;
import io.rhizome.node.policy.join.EnrollmentsWriter;
import io.rhizome.node.policy.quorum.PolicyCopyFile;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LeafEnrollmentsTest {
  @Test
  void aRecoveryRevivesNoTokenThatAnOlderVoterSentToALeaf(@TempDir Path dir) throws IOException {
    FoundedMesh mesh = new FoundedMesh(dir);
    mesh.found();
    mesh.join(mesh.token(2), mesh.identity("third"), "node-3");
    PolicyImage whole = mesh.store.image();
    PolicyExcerpt excerpt = new PolicyExcerpt(mesh.first.nodeId());
    Resource token = whole.snapshot().list("Token").values().iterator().next();
    PolicyImage cut = excerpt.of(whole);
    PolicyImage mixed = new PolicyImage(cut.snapshot().with(token.key(), token), cut.records());

    assertThat(excerpt.withoutStrays(mixed).snapshot().list("Token")).isEmpty();
    assertThat(excerpt.withoutStrays(whole)).isSameAs(whole);
  }

  @Test
  void aNewNodeWaitsForTheCopyOfPolicyAndARevocationDoesNot(@TempDir Path dir) throws IOException {
    FoundedMesh mesh = new FoundedMesh(dir);
    mesh.found();
    EnrollmentFile file = new EnrollmentFile(StateDirectory.open(dir.resolve("policy")));
    file.save(mesh.enrollments());
    AtomicBoolean copySaved = new AtomicBoolean();
    EnrollmentsWriter writer =
        new EnrollmentsWriter(
            file, mesh::enrollments, saved -> false, copySaved::get, Runnable::run);

    mesh.join(mesh.token(1), mesh.identity("third"), "node-3");
    writer.update();
    assertThat(file.load().orElseThrow().nodes()).hasSize(2);
    copySaved.set(true);
    writer.update();
    assertThat(file.load().orElseThrow().nodes()).hasSize(3);

    copySaved.set(false);
    PolicySnapshot now = mesh.store.snapshot();
    Resource second = now.get("Node", mesh.second.nodeId().toString()).orElseThrow();
    mesh.propose(
        mesh.second, Proof.By.NODE, DepartureRules.changes(now, second).toArray(new Change[0]));
    writer.update();
    assertThat(file.load().orElseThrow().revoked(mesh.second.nodeId())).isPresent();
  }

  @Test
  void aNewNodeIsWrittenAtTheNextStartAndARevocationAtOnce(@TempDir Path dir) throws IOException {
    FoundedMesh mesh = new FoundedMesh(dir);
    mesh.found();
    StateDirectory policy = StateDirectory.open(dir.resolve("policy"));
    EnrollmentFile file = new EnrollmentFile(policy);
    file.save(mesh.enrollments());
    EnrollmentsWriter writer =
        new EnrollmentsWriter(file, mesh::enrollments, saved -> true, () -> true, Runnable::run);

    mesh.join(mesh.token(1), mesh.identity("third"), "node-3");
    writer.update();
    assertThat(file.load().orElseThrow().nodes()).hasSize(2);

    ImageFile copy = PolicyCopyFile.copyIn(policy);
    FollowerPolicyStore.saveCopy(
        copy, List.of(), new PolicyExcerpt(mesh.first.nodeId()).of(mesh.store.image()));
    assertThat(InitialEnrollments.load(file, copy, dir, dir, DiskSeal.NONE).known().nodes())
        .hasSize(3);
    assertThat(file.load().orElseThrow().nodes()).hasSize(3);

    PolicySnapshot now = mesh.store.snapshot();
    Resource second = now.get("Node", mesh.second.nodeId().toString()).orElseThrow();
    mesh.propose(
        mesh.second, Proof.By.NODE, DepartureRules.changes(now, second).toArray(new Change[0]));
    writer.update();
    assertThat(file.load().orElseThrow().revoked(mesh.second.nodeId())).isPresent();
  }
}
