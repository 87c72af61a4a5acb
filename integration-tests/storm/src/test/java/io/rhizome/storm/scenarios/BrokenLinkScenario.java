// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;

/**
 * Three voters at three sites. The link between the leader and one voter first drops TCP, then
 * everything in one direction as well, and then heals. Policy, requests, placement and reports go
 * around it.
 */
final class BrokenLinkScenario implements Scenario {
  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "b", "c")) {
      mesh.start();
      int leader = mesh.leader();
      int voter = mesh.withRole("VOTER").get(0);
      int third = mesh.withRole("VOTER").get(1);
      MeshNode near = mesh.node(voter);
      MeshNode far = mesh.node(leader);
      Digits digits = new Digits(mesh);
      digits.push(leader);
      String key = mesh.operate(third, "key", "create", "leaked", "--role", "viewer").out().strip();
      mesh.awaitHolders(Digits.MODEL, 1);
      awaitStatus(mesh, near, key, 200);
      digits.classify(voter, 0);

      world.network().blockTcp(far.host(), near.host(), true);
      digits.classify(voter, 1);
      mesh.operate(third, "key", "delete", key.split("\\.", -1)[1]);
      awaitStatus(mesh, near, key, 401);
      awaitStatus(mesh, far, key, 401);

      world.network().links().cutOneWay(near.name(), far.name());
      mesh.awaitOutput(voter, "via " + mesh.node(third), "node", "ls");
      digits.classify(voter, 2);
      mesh.apply(voter, "{kind: Placement, name: all, spec: {model: digits, replicas: {min: 3}}}");
      mesh.awaitHolders(Digits.MODEL, 3);
      mesh.awaitOutput(voter, "3 requests", "status", "--mesh");
      mesh.awaitOutput(leader, "3 requests", "status", "--mesh");
      String problem = near + " cannot connect";
      mesh.eventually(() -> assertThat(mesh.admin(voter, "problems").toString()).contains(problem));
      assertThat(mesh.tryToOperate(voter, "status").out())
          .contains("node " + near + " cannot connect to node " + far);

      world.network().blockTcp(far.host(), near.host(), false);
      world.network().links().heal();
      mesh.eventually(
          () -> assertThat(mesh.admin(voter, "problems").toString()).doesNotContain(problem));
      mesh.node(third).host().powerOff();
      mesh.operate(voter, "model", "load", Digits.MODEL, "--on", far.name());
    }
  }

  private static void awaitStatus(ScriptedMesh mesh, MeshNode node, String key, int status)
      throws Exception {
    String url = mesh.mesh().url(node, "/admin/v1/policy/status");
    mesh.eventually(() ->
        assertThat(mesh.mesh().http().get(url, key, ScriptedMesh.LIMIT).status())
            .isEqualTo(status));
  }
}
