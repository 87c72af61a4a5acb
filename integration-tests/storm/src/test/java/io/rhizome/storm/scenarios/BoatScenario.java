// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.simulator.SimNetwork;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.List;

/**
 * A boat reaches only its ship. The ship has a priced link to the office, through a NAT that
 * forgets idle connections. The office's second node has no link to the ship.
 */
final class BoatScenario implements Scenario {
  private static final int OFFICE = 1;
  private static final int BACK_OFFICE = 2;
  private static final int SHIP = 4;

  @Override
  public void play(World world) throws Exception {
    SimNetwork links = world.network().links();
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "h", "h", "h")) {
      mesh.start();
      mesh.apply(
          OFFICE, "{kind: Site, name: s, spec: {tier: edge, region: r, uplink: {pricePerGb: 8}}}");
      links.dialOutOnly("node-4", true);
      mesh.join("s", mesh.operate(OFFICE, "token", "create", "--label", "site=s").out().strip());
      mesh.eventually(() -> mesh.operate(OFFICE, "node", "resume", "--on", "node-4"));
      world.network().forgetIdleConnections(Duration.ofMinutes(1).toNanos());

      world.pass(Duration.ofSeconds(75));
      mesh.operate(OFFICE, "node", "resume", "--on", "node-4");
      mesh.operate(BACK_OFFICE, "node", "resume", "--on", "node-4");

      links.partition(List.of("node-5"), List.of("node-1", "node-2", "node-3"));
      links.partition(List.of("node-4"), List.of("node-2"));
      int boat =
          mesh.join("s", mesh.operate(SHIP, "token", "create", "--label", "site=s").out().strip());
      Digits digits = new Digits(mesh);
      digits.push(BACK_OFFICE);
      mesh.eventually(() -> assertThat(digits.classify(boat, 0)).isEqualTo(BACK_OFFICE));
      for (int entry : List.of(OFFICE, BACK_OFFICE)) {
        mesh.eventually(() -> mesh.operate(entry, "node", "resume", "--on", "node-5"));
      }
      mesh.awaitMembers();
      digits.classify(boat, 1);
    } finally {
      world.network().forgetIdleConnections(Long.MAX_VALUE);
      links.dialOutOnly("node-4", false);
      links.heal();
    }
  }
}
