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

/** Nodes that get a new address and keep it, as with a new DHCP lease. */
public final class AddressFaults {
  /** Sites that all move while they are apart have no address in common, so this node stays. */
  private static final String FIXED = "node-3";

  /**
   * Makes the founder the only seed, so that no other hides a fault. A node without a link to it
   * gets its first neighbour. The mesh must not have started.
   */
  public AddressFaults(Mesh mesh) {
    for (MeshNode node : mesh.nodes()) {
      MeshNode seed =
          mesh.nodes().stream()
              .filter(other -> mesh.hasLink(node, other))
              .findFirst()
              .orElseThrow();
      node.set("seeds=" + seed.address() + ":7700");
    }
  }

  public Map<String, Fault> all() {
    return Map.of("new-address", AddressFaults::move, "site-address", AddressFaults::moveSite);
  }

  private static boolean mayMove(MeshNode node) {
    return !node.name().equals(FIXED);
  }

  private static void assignAddress(Stage stage, MeshNode node) {
    stage.world().network().assign(node.host(), stage.mesh().freeAddress(node.site()));
  }

  /** The node is out of reach until it and its peers have noticed, which the grace time covers. */
  private static Optional<Outage> move(Stage stage, Random random) throws Exception {
    MeshNode node =
        Stage.pick(stage.untouched().stream().filter(AddressFaults::mayMove).toList(), random)
            .orElse(null);
    if (node == null) {
      return Optional.empty();
    }
    assignAddress(stage, node);
    stage
        .record(new Outage("move", node + " loses its connections", () -> {}).stops(List.of(node)))
        .end(stage.world());
    return Optional.of(
        new Outage("address", node + " has the new address " + node.address(), () -> {})
            .affects(List.of(node)));
  }

  /** A site loses power, and its router hands out new addresses afterwards. */
  private static Optional<Outage> moveSite(Stage stage, Random random) throws Exception {
    List<MeshNode> nodes = stage.at(Stage.pick(stage.mesh().sites(), random).orElseThrow());
    if (nodes.isEmpty()
        || !stage.untouched().containsAll(nodes)
        || !nodes.stream().allMatch(AddressFaults::mayMove)) {
      return Optional.empty();
    }
    Outage outage = ProcessFaults.cutPower(stage, nodes, random);
    nodes.forEach(node -> assignAddress(stage, node));
    return Optional.of(outage);
  }
}
