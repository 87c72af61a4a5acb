// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.faults;

import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;

/** Running nodes that get a new address and keep it, as with a new DHCP lease. */
public final class AddressFaults {
  /** The first founders are the seeds. They stay, because a starting node asks no other peer. */
  private static final int SEEDS = 3;

  private final List<MeshNode> movable;

  /** Lets the other founders find their own addresses. The mesh must not have started. */
  public AddressFaults(Mesh mesh) {
    movable = mesh.nodes().stream().skip(SEEDS).toList();
    for (MeshNode node : movable) {
      node.set("mesh.advertise=");
      node.set("api.advertise=");
    }
  }

  public Map<String, Fault> all() {
    return Map.of("new-address", this::move);
  }

  /** The node's certificate lacks the new address, and a problem must say so. */
  private Optional<Outage> move(Stage stage, Random random) throws Exception {
    MeshNode node =
        Stage.pick(stage.untouched().stream().filter(movable::contains).toList(), random)
            .orElse(null);
    if (node == null) {
      return Optional.empty();
    }
    stage.world().network().assign(node.host(), stage.mesh().freeAddress(node.site()));
    // The node is out of reach until it and its peers have noticed, which the grace time covers.
    stage
        .record(new Outage("move", node + " loses its connections", () -> {}).stops(List.of(node)))
        .end(stage.world());
    return Optional.of(
        new Outage("address", node + " has the new address " + node.address(), () -> {})
            .affects(List.of(node))
            .namedBy(List.of(node.name())));
  }
}
