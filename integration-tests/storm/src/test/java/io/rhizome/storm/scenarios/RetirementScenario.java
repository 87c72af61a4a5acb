// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;

/** One mesh loses its operator key and then a site, and retires a dead and a living node. */
final class RetirementScenario implements Scenario {
  private static final String AT_LOST_SITE = "logbook";

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "b", "s")) {
      mesh.start();
      Digits digits = new Digits(mesh);
      digits.push(1);
      mesh.pushBuiltIn(3, "echo", AT_LOST_SITE);
      mesh.awaitHolders(AT_LOST_SITE, 1);
      mesh.awaitHolders(Digits.MODEL, 1);
      threeCommandsReplaceALeakedKeyWhileRequestsGoOn(mesh, digits);
      aLostSiteStaysListedAfterARestartAndOnANodeThatJoinsLater(mesh);
      aDeadNodeIsRetiredOnceItsModelsAreGivenUp(mesh);
      aLivingNodeHandsOverItsModelsAndItsVote(mesh, digits);
    }
  }

  private static void threeCommandsReplaceALeakedKeyWhileRequestsGoOn(
      ScriptedMesh mesh, Digits digits) throws Exception {
    Path key = mesh.mesh().operatorKey();
    Path leaked =
        Files.copy(key, key.resolveSibling("leaked.key"), StandardCopyOption.COPY_ATTRIBUTES);
    try (SteadyLoad load = new SteadyLoad(mesh.world(), digits, 2)) {
      load.awaitAnswers(20);
      mesh.operate(2, "operator", "add", "second");
      Files.move(key.resolveSibling("second.key"), key, StandardCopyOption.REPLACE_EXISTING);
      for (int i : mesh.all()) {
        mesh.awaitOutput(i, "second \\*", "operator", "ls");
      }
      assertThat(mesh.operate(2, "node", "revoke", "operator", "--operator", "--dry-run").out())
          .containsPattern("digits version 1 \\(\\w+\\) on node-1 has this key's signature");
      assertThat(mesh.operate(2, "model", "sign").out())
          .containsPattern("signed digits version 1 \\(\\w+\\) on node-1")
          .containsPattern("signed logbook version 1 \\(\\w+\\) on node-3");
      assertThat(
              mesh.operate(2, "node", "revoke", "operator", "--operator", "--reason", "leaked")
                  .out())
          .contains("Operator/operator revoked")
          .doesNotContain("signature");
      load.awaitAnswers(20);
    }
    String node = mesh.node(2).address() + ":8001";
    mesh.eventually(() ->
        ScriptedMesh.assertFailed(
            mesh.run("operator", "ls", "--node", node, "--operator-key", leaked.toString())));
    assertThat(mesh.json(2, "operator", "ls").get("operators")).hasSize(1);
  }

  private static void aLostSiteStaysListedAfterARestartAndOnANodeThatJoinsLater(ScriptedMesh mesh)
      throws Exception {
    mesh.kill(3);
    mesh.awaitOutput(1, "node-3 +\\w+ +dead, last seen", "node", "ls");
    mesh.stop(1);
    mesh.stop(2);
    mesh.restart(List.of(2, 1));
    mesh.eventually(() -> mesh.operate(1, "mesh", "rotate-key"));
    mesh.join("a", mesh.operate(1, "token", "create").out().strip());

    for (int i : List.of(1, 4)) {
      mesh.awaitOutput(i, "node-3 +\\w+ +dead, last seen 20\\S+Z +s\\b", "node", "ls");
      mesh.awaitOutput(i, "3 usable of 4", "status");
      mesh.eventually(() -> assertShowsTheLostSite(mesh, i));
    }
    // The restart loaded the model under its new signature.
    mesh.awaitOutput(4, "digits +1 +\\w+ +node-1", "model", "ls");
  }

  private static void assertShowsTheLostSite(ScriptedMesh mesh, int i) {
    assertThat(mesh.operate(i, "status").out())
        .contains("no node of site s is in reach: node-3", "model logbook is down");
    assertThat(mesh.operate(i, "mesh", "top", "--once").out()).contains("3 of 4 nodes up");
    assertThat(mesh.operate(i, "model", "ls").out())
        .containsPattern("logbook +1 +\\w+ +\\(down\\).* node-3");
    assertThat(mesh.operate(i, "node", "ls", "--links").err()).contains("no report from node-3");
    assertThat(mesh.get(i, "/v2/models/" + AT_LOST_SITE).status()).isEqualTo(503);
    assertThat(mesh.get(i, "/metrics").text()).contains("rhizome_members{status=\"dead\"} 1");
    assertThat(mesh.get(i, "/admin/v1/mesh").text()).contains("\"site\":\"s\"");
  }

  private static void aDeadNodeIsRetiredOnceItsModelsAreGivenUp(ScriptedMesh mesh)
      throws Exception {
    Program refused = mesh.tryToOperate(1, "node", "retire", "node-3");
    ScriptedMesh.assertFailed(refused);
    assertThat(refused.out() + refused.err())
        .contains("logbook version 1 has no other holder", "--force");

    mesh.operate(1, "node", "retire", "node-3", "--force");

    mesh.awaitOutput(4, "3 usable of 3", "status");
    assertThat(mesh.operate(4, "node", "ls").out()).doesNotContain("node-3");
    mesh.eventually(
        () -> assertThat(mesh.get(4, "/v2/models/" + AT_LOST_SITE).status()).isEqualTo(404));
  }

  private static void aLivingNodeHandsOverItsModelsAndItsVote(ScriptedMesh mesh, Digits digits)
      throws Exception {
    mesh.pushBuiltIn(1, "echo", "shelved");
    mesh.operate(1, "model", "unload", "shelved");
    mesh.awaitOutput(2, "shelved +1 +\\w+ +- +- +node-1", "model", "ls");
    String id = mesh.json(1, "status").get("node_id").asText();

    try (SteadyLoad load = new SteadyLoad(mesh.world(), digits, 4)) {
      load.awaitAnswers(20);
      assertThat(mesh.operate(1, "node", "retire", "node-1").out()).contains("Node/node-1 retired");
      load.awaitAnswers(20);
    }

    mesh.awaitOutput(4, "2 usable of 2", "status");
    mesh.awaitOutput(4, "digits +1 +\\w+ +node-[24]", "model", "ls");
    mesh.awaitOutput(4, "shelved +1 +\\w+ +- +- +node-[24]", "model", "ls");
    mesh.eventually(() -> {
      JsonNode policy = mesh.json(4, "policy", "status");
      assertThat(policy.get("voters").toString()).doesNotContain(id);
      // The retirement ends with a new mesh key, on which the next rotation builds.
      assertThat(policy.findValuesAsText("lag")).containsOnly("0");
    });
    mesh.operate(4, "mesh", "rotate-key");
  }
}
