// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.members.Sighting;
import io.rhizome.node.mesh.members.Sightings;
import java.util.stream.Stream;

/**
 * Knows which models the absent nodes had, until those nodes return or are retired. A node that is
 * starting counts as absent for the models that it has not advertised again. Thread-safe; does not
 * block.
 */
public final class AbsentHolders {
  private final Sightings sightings;

  /**
   * A model that an absent node had when it was last seen.
   *
   * @param name the name of the node
   * @param site empty if the node has none
   */
  public record Holding(NodeId node, String name, String site, Residency model) {}

  public AbsentHolders(Sightings sightings) {
    this.sightings = sightings;
  }

  /** Returns the models that absent nodes served or stored, those of their engines included. */
  public Stream<Holding> all() {
    return sightings.current().values().stream().flatMap(AbsentHolders::holdings);
  }

  private static Stream<Holding> holdings(Sighting last) {
    String site = last.state().labels().getOrDefault("site", "");
    String name = last.state().labels().getOrDefault("name", last.id().shortName());
    return last.modelsAway().stream().map(held -> new Holding(last.id(), name, site, held));
  }
}
