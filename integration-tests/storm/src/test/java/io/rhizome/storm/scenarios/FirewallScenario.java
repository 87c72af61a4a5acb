// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.time.Duration;

/**
 * One of two nodes stops accepting connections, and its model must still answer. Then no TCP passes
 * at all, which is a problem with a name.
 */
final class FirewallScenario implements Scenario {
  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "b")) {
      mesh.start();
      Digits digits = new Digits(mesh);
      digits.push(2);
      mesh.awaitHolders(Digits.MODEL, 1);
      world.pass(Duration.ofSeconds(20));

      world.network().links().dialOutOnly(mesh.node(2).name(), true);
      digits.classify(1, 0);
      mesh.awaitOutput(
          1, "node-2 +dialled by the peer +the peer can only dial out", "node", "ls", "--links");
      digits.classify(1, 1);

      world.network().links().dialOutOnly(mesh.node(2).name(), false);
      mesh.awaitOutput(1, "node-2 +direct to ", "node", "ls", "--links");
      world.network().blockTcp(mesh.node(1).host(), mesh.node(2).host(), true);
      assertThat(digits.send(1, 2).status()).isNotEqualTo(200);
      mesh.awaitOutput(1, "node-2 gossips, but takes no calls from node node-1", "status");

      world.network().blockTcp(mesh.node(1).host(), mesh.node(2).host(), false);
      digits.classify(1, 3);
    }
  }
}
