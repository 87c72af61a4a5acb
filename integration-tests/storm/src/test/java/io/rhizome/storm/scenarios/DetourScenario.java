// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.List;

/** Two sites of one residency zone lose their link, and only a site outside it reaches both. */
final class DetourScenario implements Scenario {
  private static final int RELAY = 1;
  private static final int ENTRY = 2;
  private static final int HOLDER = 4;
  private static final String ZONES =
      """
      {kind: Site, name: a, spec: {tier: edge, region: r, residencyZone: us}}
      ---
      {kind: Site, name: others, spec: {sites: "*", tier: edge, region: r, residencyZone: eu}}
      ---
      {kind: Route, name: eu, spec: {models: "eu-*", residencyZones: [eu]}}
      """;

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "b", "b", "c")) {
      mesh.start();
      aRequestThatNoRouteBindsLeavesTheZone(mesh);
      theViewOfPlacementGivesUpASlowRelay(mesh);
    } finally {
      world.network().links().recover();
    }
  }

  /** The entry's neighbour is a relay inside the zone, but it is cut off too. */
  private static void aRequestThatNoRouteBindsLeavesTheZone(ScriptedMesh mesh) throws Exception {
    Digits digits = new Digits(mesh);
    mesh.apply(RELAY, ZONES);
    digits.push(HOLDER);
    mesh.awaitHolders(Digits.MODEL, 1);
    mesh.world().network().links().partition(List.of("node-2", "node-3"), List.of("node-4"));
    mesh.world().pass(Duration.ofSeconds(20));

    for (int image = 0; image < 5; image++) {
      assertThat(digits.classify(ENTRY, image)).isEqualTo(HOLDER);
    }
  }

  /** The time-out of a call grows with the round trip, but an operator must not wait that long. */
  private static void theViewOfPlacementGivesUpASlowRelay(ScriptedMesh mesh) {
    World world = mesh.world();
    world.network().links().slow(mesh.node(RELAY).name(), Duration.ofSeconds(1).toNanos());
    world.pass(Duration.ofMinutes(1));
    mesh.admin(ENTRY, "placement");
    mesh.node(RELAY).host().powerOff();
    Duration start = world.now();

    mesh.admin(ENTRY, "placement");

    assertThat(world.now().minus(start)).isLessThan(Duration.ofSeconds(16));
  }
}
