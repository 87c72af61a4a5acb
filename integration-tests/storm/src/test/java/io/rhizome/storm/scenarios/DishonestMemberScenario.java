// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.activities.dishonest.Thief;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.List;

/**
 * A thief fails as the leader and as a follower's source. {@link OlderMeshScenario} shows that the
 * same means work against policy that is not protected.
 *
 * <p>Threat model: a voter cannot "forge policy", "put an older record back" or "delete a record on
 * its own". An enrolled node cannot "write policy, except to replace its key or to leave".
 */
final class DishonestMemberScenario implements Scenario {
  private static final int FORGERIES = 6;

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "a", "a", "a")) {
      mesh.start();
      int follower = mesh.withRole("FOLLOWER").get(0);
      Thief thief = new Thief(world, mesh.mesh(), "thief");
      proposeInEachRole(mesh, thief, follower);
      lieToFollower(mesh, thief, follower);
      withhold(mesh, thief, follower);
    }
  }

  private static void propose(ScriptedMesh mesh, Thief thief, int node) {
    thief.tamperWith(mesh.node(node));
    for (int i = 0; i < FORGERIES; i++) {
      thief.propose(mesh.node(node));
      mesh.world().pass(Duration.ofMillis(300));
    }
    thief.restore(mesh.node(node));
  }

  private static void proposeInEachRole(ScriptedMesh mesh, Thief thief, int follower)
      throws Exception {
    int voter = mesh.withRole("VOTER").get(0);
    for (int node : List.of(follower, voter, mesh.leader())) {
      propose(mesh, thief, node);
    }
    SiteDocuments sites = new SiteDocuments(mesh);
    sites.write(follower, "after-forgeries");
    sites.awaitAt(mesh.all(), "after-forgeries");

    assertThat(mesh.all()).noneMatch(i -> thief.hasKeyAt(mesh.node(i)));
    assertThat(thief.isOperatorAt(mesh.node(voter))).isFalse();
    assertThat(mesh.log(voter))
        .anyMatch(line -> line.contains("a leader logged a change that is void"));
    mesh.awaitOutput(follower, "refused policy", "status");
  }

  /** All voters lie, so that the follower meets records and snapshots whichever it asks. */
  private static void lieToFollower(ScriptedMesh mesh, Thief thief, int follower) throws Exception {
    List<Integer> voters = mesh.voters();
    long version = mesh.admin(follower, "policy/status").get("version").asLong();
    voters.forEach(i -> thief.tamperWith(mesh.node(i)));
    SiteDocuments sites = new SiteDocuments(mesh);
    sites.write(voters.get(0), "delayed");
    mesh.world().pass(Duration.ofSeconds(8));

    assertThat(mesh.log(follower))
        .anyMatch(line -> line.startsWith("this node refused policy from node-"));
    assertThat(mesh.admin(follower, "policy/status").get("version").asLong()).isEqualTo(version);
    assertThat(thief.hasKeyAt(mesh.node(follower))).isFalse();
    voters.forEach(i -> thief.restore(mesh.node(i)));
    sites.awaitAt(List.of(follower), "delayed");
  }

  /** A change that a voter has withheld arrives with the first change from an honest one. */
  private static void withhold(ScriptedMesh mesh, Thief thief, int follower) throws Exception {
    List<Integer> voters = mesh.voters();
    voters.forEach(i -> thief.withholdAt(mesh.node(i)));
    SiteDocuments sites = new SiteDocuments(mesh);
    sites.write(follower, "withheld");
    assertThat(mesh.admin(follower, "policy").findValuesAsText("name")).doesNotContain("withheld");
    voters.forEach(i -> thief.restore(mesh.node(i)));
    mesh.stop(follower);
    mesh.restart(follower);

    sites.write(voters.get(0), "later");
    sites.awaitAt(List.of(follower), "later", "withheld");

    String sound = mesh.node(voters.get(0)).name();
    mesh.operate(follower, "policy", "recover", "--from", sound, "--force");
    sites.writeSoon(follower, "recovered");
    sites.awaitAt(mesh.all(), "recovered");
  }
}
