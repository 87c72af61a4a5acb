// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The owners of four machines take them out one by one. Only one of them has an operator's key. */
final class LeaveScenario implements Scenario {
  private static final Duration LIMIT = Duration.ofMinutes(5);

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a", "a", "a")) {
      mesh.start();
      aLastCopyStopsAVoterUntilItIsGivenUp(mesh);
      mesh.apply(2, "kind: Mesh\nname: mesh\nspec: {voters: 1}\n");
      mesh.awaitVoters(1);
      int voter = mesh.leader();
      List<Integer> followers = mesh.withRole("FOLLOWER");
      aMachineThatReachesNobodyLeavesAndNamesTheRest(mesh, followers.get(0), voter);
      theOnlyVoterWaitsForAnHeir(mesh, voter, followers.get(1));
      assertThat(leave(mesh, followers.get(1)).orThrow().out()).contains("the mesh has ended");
    }
  }

  private static void aLastCopyStopsAVoterUntilItIsGivenUp(ScriptedMesh mesh) throws Exception {
    mesh.pushBuiltIn(1, "echo", "mine");

    Program refused = leave(mesh, 1);
    ScriptedMesh.assertFailed(refused);
    assertThat(refused.out() + refused.err()).contains("mine version 1 cannot move", "--force");
    mesh.eventually(
        () -> assertThat(mesh.operate(2, "node", "ls").out()).doesNotContain("drained"));

    Path directory = mesh.node(1).directory();
    assertThat(leave(mesh, 1, "--force").orThrow().out())
        .contains("this machine has left the mesh", directory + ".left");
    assertThat(directory).doesNotExist();
    mesh.awaitOutput(2, "3 usable of 3", "status");
    mesh.awaitVoters(3);
  }

  private static void aMachineThatReachesNobodyLeavesAndNamesTheRest(
      ScriptedMesh mesh, int leaver, int voter) throws Exception {
    String id = mesh.json(leaver, "status").get("node_id").asText().substring(0, 8);
    mesh.stop(voter);

    assertThat(leave(mesh, leaver).orThrow().out())
        .contains("out of reach", "node retire " + id + " --force");

    mesh.restart(voter);
    mesh.eventually(() -> mesh.operate(voter, "node", "retire", id, "--force"));
  }

  private static void theOnlyVoterWaitsForAnHeir(ScriptedMesh mesh, int voter, int heir)
      throws Exception {
    mesh.stop(heir);
    Program refused = leave(mesh, voter);
    ScriptedMesh.assertFailed(refused);
    assertThat(refused.err()).contains("would be frozen without its vote");

    // The command starts a node that does not run.
    mesh.stop(voter);
    mesh.restart(heir);
    Files.copy(
        mesh.mesh().operatorKey(),
        mesh.node(voter).directory().resolve("operator.key"),
        StandardCopyOption.COPY_ATTRIBUTES);
    mesh.node(voter).host().setVariable("RHIZOME_JOBS_ENABLED", "false");
    assertThat(leave(mesh, voter).orThrow().out())
        .contains(
            "starting the node",
            "the mesh's only operator key",
            "recovery code: ",
            "this machine has left the mesh");

    assertThat(mesh.leader()).isEqualTo(heir);
    mesh.operate(heir, "key", "create", "afterwards");
    assertThat(mesh.operate(heir, "operator", "ls").out()).contains("recovery-code");
    assertThat(mesh.operate(heir, "status").out()).contains("cannot be renewed", "certify --due");
    mesh.operate(heir, "node", "certify", "--due");
    mesh.eventually(() ->
        assertThat(mesh.operate(heir, "status").out()).contains("1 usable of 1", "none seen"));
  }

  /** All hosts are one real process, so the script stops the node when the command asks for it. */
  static Program leave(ScriptedMesh mesh, int i, String... options) {
    MeshNode node = mesh.node(i);
    List<String> words = new ArrayList<>(List.of("leave", node.directory().toString()));
    words.addAll(List.of(options));
    Program command = new Program(mesh.world(), node.host(), words);
    mesh.world()
        .await(LIMIT, () -> !command.isRunning() || command.out().contains("stop the node now"));
    if (command.isRunning()) {
      mesh.stop(i);
    }
    return command.await(LIMIT);
  }
}
