// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.MeshKey;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.Decision;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyMachine;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.Founding;
import io.rhizome.node.policy.follower.FollowerPolicyStore;
import io.rhizome.node.policy.quorum.PolicyCopyFile;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.storm.activities.dishonest.Thief;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * A mesh that an earlier release founded is upgraded by hand. It refuses most writes until {@code
 * policy protect}, and keeps the way back until {@code upgrade finish}.
 */
final class OlderMeshScenario implements Scenario {
  private static final int LEADER = 1;
  private static final int OTHER = 2;
  private static final int STALE = 3;
  private static final String PROTECT = "rhizome policy protect";
  private static final String FINISH = "rhizome upgrade finish";

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a", "a")) {
      storeUnprotectedPolicy(mesh);
      mesh.restart(mesh.all());
      takesOnlyWhatCannotWait(mesh);
      protectAfterATheft(mesh, new Thief(world, mesh.mesh(), "thief"));
      mesh.all().forEach(mesh::stop);
      mesh.start();
      finishWaitsForEveryMember(mesh);
      theFinishOutlastsARecoveryFromAStaleNode(mesh);
    }
  }

  /** Gives all nodes the copy of a policy without protection, whose one voter has lost its log. */
  private static void storeUnprotectedPolicy(ScriptedMesh mesh) throws IOException {
    Path home = mesh.node(LEADER).directory();
    Path file = Files.writeString(home.resolve("earlier.yaml"), "# protect: true\n");
    Files.write(file, Files.readAllBytes(home.resolve(Roster.FILE)), StandardOpenOption.APPEND);
    Identity founder = Identity.load(home.resolve("identity/node.key"));
    Proposal founding =
        Founding.of(Roster.load(file), MeshKey.load(home.resolve("mesh.key")))
            .with(List.of(Change.put(new ResourceKey("Tenant", "default"), "{}", Change.ABSENT)))
            .proposal(founder, 0, mesh.world().random("founding"));
    PolicyMachine machine = new PolicyMachine(PolicyImage.EMPTY);
    machine.replay(((Decision.Commit) machine.decide(founding, 0)).record());
    for (int i : mesh.all()) {
      StateDirectory policy = StateDirectory.open(mesh.node(i).directory().resolve("policy"));
      FollowerPolicyStore.saveCopy(
          PolicyCopyFile.copyIn(policy), List.of(founder.nodeId()), machine.image());
    }
  }

  private static void takesOnlyWhatCannotWait(ScriptedMesh mesh) throws Exception {
    mesh.awaitOutput(OTHER, PROTECT, "status");
    for (int i : mesh.all()) {
      assertRefused(mesh.tryToOperate(i, "key", "create", "early"), PROTECT);
    }
    assertRefused(mesh.tryToOperate(OTHER, "token", "create"), PROTECT);
    assertRefused(mesh.tryToOperate(OTHER, "upgrade", "finish"), PROTECT);
    mesh.operate(LEADER, "policy", "recover", "--from", "node-1", "--force");
    mesh.eventually(() -> mesh.operate(OTHER, "mesh", "rotate-key"));
  }

  /** The thief's means work here, so their failure in {@link DishonestMemberScenario} counts. */
  private static void protectAfterATheft(ScriptedMesh mesh, Thief thief) throws Exception {
    thief.tamperWith(mesh.node(LEADER));
    mesh.eventually(() -> {
      thief.propose(mesh.node(LEADER));
      assertThat(thief.hasKeyAt(mesh.node(OTHER))).isTrue();
    });
    thief.restore(mesh.node(LEADER));
    assertThat(thief.isOperatorAt(mesh.node(OTHER))).isTrue();

    Program review = mesh.tryToOperate(OTHER, "policy", "protect");
    ScriptedMesh.assertFailed(review);
    assertThat(review.out())
        .containsPattern("Operator/\\w+ \\(thief\\)")
        .containsPattern("ApiKey/\\w+ \\(thief\\)");
    mesh.operate(OTHER, "node", "revoke", "--operator", "thief");
    mesh.operate(OTHER, "key", "rm", "thief");
    mesh.operate(OTHER, "policy", "protect", "--yes");
    for (int i : mesh.all()) {
      mesh.awaitOutput(i, "every node verifies policy", "policy", "status");
      assertThat(thief.hasKeyAt(mesh.node(i))).isFalse();
    }
  }

  private static void finishWaitsForEveryMember(ScriptedMesh mesh) throws Exception {
    mesh.awaitOutput(OTHER, FINISH, "status");
    // Nobody has seen the release of a node that has never run.
    mesh.enroll("a", mesh.operate(OTHER, "token", "create").out().strip());
    assertRefused(mesh.tryToOperate(OTHER, "upgrade", "finish"), "rhizome node retire node-4");
    mesh.operate(OTHER, "node", "retire", "node-4");

    mesh.stop(STALE);
    mesh.stop(OTHER);
    mesh.restart(OTHER);
    mesh.awaitOutput(OTHER, "way back, run `" + FINISH, "upgrade", "status");
    mesh.eventually(() -> mesh.operate(OTHER, "upgrade", "finish"));
    assertThat(mesh.operate(LEADER, "upgrade", "finish").out()).contains("finished");
    assertRefused(mesh.tryToOperate(OTHER, "upgrade", "undo"), FINISH);
  }

  private static void theFinishOutlastsARecoveryFromAStaleNode(ScriptedMesh mesh) throws Exception {
    mesh.stop(LEADER);
    mesh.stop(OTHER);
    mesh.restart(STALE);
    mesh.operate(STALE, "policy", "recover", "--from", "node-3", "--force");
    assertThat(mesh.json(STALE, "upgrade", "status").get("finish").asText()).isEqualTo("DUE");

    mesh.restart(List.of(LEADER, OTHER));
    for (int i : mesh.running()) {
      mesh.awaitOutput(i, "FINISHED", "upgrade", "status", "--json");
    }
    mesh.eventually(() -> assertThat(mesh.admin(STALE, "problems").get("problems")).isEmpty());
  }

  private static void assertRefused(Program command, String remedy) {
    ScriptedMesh.assertFailed(command);
    assertThat(command.err()).contains(remedy);
  }
}
