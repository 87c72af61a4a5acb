// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.simulator.SimNetwork;
import io.rhizome.storm.faults.LinkFaults;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.util.List;
import java.util.Objects;

/**
 * Checks the storms' fault {@code cut-site}, and starts no node. No tunnel of a proxy crosses the
 * cut, and a machine that has yet to join stays with its site.
 */
final class CutsScenario implements Scenario {
  @Override
  public void play(World world) throws Exception {
    Mesh mesh = new Mesh(world, List.of("a", "b"));
    Stage stage = new Stage(world, mesh);
    stage.expect(mesh.add(mesh.host("node-3", "a"), "a"));
    stage.expect(mesh.add(mesh.host("node-4", "b"), "b"));
    Fault cutSite = Objects.requireNonNull(new LinkFaults().all().get("cut-site"));
    SimNetwork links = world.network().links();

    Outage outage = cutSite.strike(stage, world.random("cuts")).orElseThrow();

    for (MeshNode one : mesh.nodes()) {
      for (MeshNode other : mesh.nodes()) {
        boolean apart = !one.site().equals(other.site());
        assertThat(outage.separates(one, other)).as("%s to %s", one, other).isEqualTo(apart);
      }
    }
    assertThat(links.segmentDelay("proxy-of-node-1", "node-2", 1)).isEmpty();
    assertThat(links.segmentDelay("node-2", "proxy-of-node-1", 1)).isEmpty();
    assertThat(links.segmentDelay("proxy-of-node-1", "node-3", 1)).isPresent();
    outage.end(world);
    assertThat(links.segmentDelay("proxy-of-node-1", "node-2", 1)).isPresent();
  }
}
