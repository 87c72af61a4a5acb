// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.time.Duration;

/** A running node stops accepting connections. A peer that restarts must still reach its model. */
final class LateNatScenario implements Scenario {
  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "b", "c")) {
      mesh.start();
      Digits digits = new Digits(mesh);
      digits.push(1);
      mesh.awaitHolders(Digits.MODEL, 1);
      world.pass(Duration.ofSeconds(90));
      world.network().links().dialOutOnly(mesh.node(1).name(), true);
      world.pass(Duration.ofSeconds(10));

      mesh.stop(3);
      mesh.restart(3);
      world.pass(Duration.ofSeconds(20));

      digits.classify(3, 0);
      world.network().links().dialOutOnly(mesh.node(1).name(), false);
    }
  }
}
