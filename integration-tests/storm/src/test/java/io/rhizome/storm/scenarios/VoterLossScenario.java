// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Program;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Any node accepts writes, three voters store them and all nodes see them. A failed voter is
 * replaced, even if other nodes fail during the replacement. Each step leaves all nodes running.
 */
final class VoterLossScenario implements Scenario {
  private static final int NODES = 5;
  private static final int VOTERS = 3;
  private static final Pattern VOTE_REMOVED =
      Pattern.compile("(node-\\d) \\S+ is no longer a voter");
  private static final Pattern INVITED = Pattern.compile("making (node-\\d) \\S+ a voter");

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a", "a", "a", "a")) {
      mesh.all().forEach(i -> mesh.node(i).set("policy.replaceVoterAfter=5s"));
      mesh.start();
      SiteDocuments sites = new SiteDocuments(mesh);
      aWriteAtOneNodeReachesAll(mesh, sites);
      aConflictIsReportedAndNothingIsWritten(mesh, sites);
      anUnknownOperatorKeyCannotWrite(mesh);
      killingTheLeaderLosesNothingAndAnotherNodeGetsItsVote(mesh, sites);
      aLeaderThatIsStoppedHandsOverFirst(mesh, sites);
      theLeaderDiesOnceItHasRemovedTheVoteOfADeadNode(mesh, sites);
      policySurvivesALostInviteeAndAFullRestart(mesh, sites);
      aFollowerServesAloneAfterACrashJustAfterANewKey(mesh, sites);
    }
  }

  private static void aFollowerServesAloneAfterACrashJustAfterANewKey(
      ScriptedMesh mesh, SiteDocuments sites) throws Exception {
    mesh.awaitVoters(VOTERS);
    List<Integer> voters = mesh.voters();
    int follower = mesh.all().stream().filter(i -> !voters.contains(i)).findFirst().orElseThrow();
    int leader = mesh.leader();
    sites.write(leader, "followed");
    sites.awaitAt(List.of(follower), "followed");
    // The new key changes the enrollments before the follower's next periodic save.
    mesh.operate(leader, "mesh", "rotate-key");
    mesh.world().pass(Duration.ofMillis(200));
    mesh.all().forEach(mesh::kill);

    mesh.node(follower).start();
    mesh.eventually(() -> mesh.admin(follower, "mesh"));
    sites.awaitAt(List.of(follower), "followed");
    mesh.restart(mesh.all().stream().filter(i -> i != follower).toList());
  }

  private static void aWriteAtOneNodeReachesAll(ScriptedMesh mesh, SiteDocuments sites)
      throws Exception {
    for (int i : mesh.all()) {
      sites.write(i, "seen-" + i);
      sites.awaitAt(mesh.all(), "seen-" + i);
      mesh.operate(other(i), "policy", "ls", "Site/seen-" + i);
    }
  }

  private static void aConflictIsReportedAndNothingIsWritten(ScriptedMesh mesh, SiteDocuments sites)
      throws Exception {
    sites.write(1, "contested");
    sites.awaitAt(List.of(1), "contested");
    String stale = "version: 999\n" + SiteDocuments.yaml("contested").replace("eu", "us");
    Program refused = mesh.mesh().apply(mesh.node(1), stale);
    ScriptedMesh.assertFailed(refused);
    assertThat(refused.err()).contains("Site/contested", "expected version 999, found");
    assertThat(mesh.operate(1, "policy", "ls", "Site/contested", "--json").out())
        .contains("\"eu\"")
        .doesNotContain("\"us\"");
  }

  private static void anUnknownOperatorKeyCannotWrite(ScriptedMesh mesh) throws IOException {
    Path strange = mesh.world().directory().resolve("strange");
    mesh.run("mesh", "init", "--nodes", "1", strange.toString()).orThrow();
    Path file = Files.writeString(strange.resolve("site.yaml"), SiteDocuments.yaml("strange"));
    Program refused =
        mesh.run(
            "apply",
            "-f",
            file.toString(),
            "--node",
            mesh.node(1).address() + ":8001",
            "--operator-key",
            strange.resolve("operator.key").toString());
    ScriptedMesh.assertFailed(refused);
    assertThat(mesh.tryToOperate(1, "policy", "ls", "Site/strange").succeeded()).isFalse();
  }

  private static void killingTheLeaderLosesNothingAndAnotherNodeGetsItsVote(
      ScriptedMesh mesh, SiteDocuments sites) throws Exception {
    sites.write(1, "kept");
    int dead = mesh.leader();
    Path reserve = mesh.node(dead).directory().resolve("policy/.reserve");
    assertThat(reserve).exists();
    mesh.kill(dead);
    sites.writeSoon(other(dead), "later");
    sites.awaitAt(List.of(other(dead)), "kept", "later");
    mesh.awaitVoters(VOTERS);
    mesh.restart(dead);
    sites.awaitAt(List.of(dead), "later");
    mesh.awaitVoters(VOTERS);
    assertThat(mesh.voters()).doesNotContain(dead);
    mesh.eventually(() -> assertThat(reserve).doesNotExist());
  }

  private static void aLeaderThatIsStoppedHandsOverFirst(ScriptedMesh mesh, SiteDocuments sites)
      throws Exception {
    sites.writeSoon(1, "before-stop");
    int leader = mesh.leader();
    int earlier = mesh.log(leader).size();
    mesh.stop(leader);
    assertThat(mesh.log(leader).stream().skip(earlier))
        .filteredOn(line -> line.contains("handed the lead to node"))
        .hasSize(1);
    mesh.restart(leader);
    mesh.awaitVoters(VOTERS);
  }

  private static void theLeaderDiesOnceItHasRemovedTheVoteOfADeadNode(
      ScriptedMesh mesh, SiteDocuments sites) throws Exception {
    sites.write(1, "before-removal");
    int leader = mesh.leader();
    int dead = mesh.withRole("VOTER").get(0);
    mesh.kill(dead);

    assertThat(mesh.awaitLog(leader, VOTE_REMOVED)).isEqualTo(mesh.node(dead).name());
    mesh.kill(leader);
    mesh.restart(leader);

    assertOthersVoteAndKnow(mesh, sites, dead, "before-removal", "after-removal");
  }

  private static void policySurvivesALostInviteeAndAFullRestart(
      ScriptedMesh mesh, SiteDocuments sites) throws Exception {
    mesh.awaitVoters(VOTERS);
    sites.write(1, "before-invitation");
    int leader = mesh.leader();
    int dead = mesh.withRole("VOTER").get(0);
    mesh.kill(dead);

    int invited = ScriptedMesh.number(mesh.awaitLog(leader, INVITED));
    mesh.kill(invited);
    mesh.restart(invited);
    sites.writeSoon(invited, "after-invitation");
    sites.awaitAt(List.of(invited), "before-invitation");
    List<Integer> running = mesh.running();
    running.forEach(mesh::kill);
    mesh.restart(running);

    sites.awaitAt(running, "before-invitation");
    assertOthersVoteAndKnow(mesh, sites, dead, "after-invitation", "after-restart");
  }

  /**
   * Asserts that three other nodes vote, and that the survivors have the written site and accept
   * another. Then restarts the dead node, which must learn both sites.
   */
  private static void assertOthersVoteAndKnow(
      ScriptedMesh mesh, SiteDocuments sites, int dead, String written, String next)
      throws Exception {
    mesh.awaitVoters(VOTERS);
    sites.writeSoon(other(dead), next);
    sites.awaitAt(mesh.running(), written, next);
    mesh.restart(dead);
    sites.awaitAt(List.of(dead), next, written);
  }

  private static int other(int than) {
    return than % NODES + 1;
  }
}
