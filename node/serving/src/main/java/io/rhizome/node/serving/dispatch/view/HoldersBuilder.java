// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.view;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.models.placement.Failover;
import io.rhizome.node.models.versions.VersionManifests;
import io.rhizome.scheduler.Holders;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Collects the holders of one model. Nodes must be added in id order. Of two manifests with one
 * number, only the one that {@link VersionManifests} chooses has holders.
 */
final class HoldersBuilder {
  private final String model;
  private final Failover failover;
  private final List<Holding> holdings = new ArrayList<>();

  /** The versions that a member serves, or served when it was lost. */
  private final Set<Long> served = new HashSet<>();

  private record Holding(Member node, Residency held) {}

  HoldersBuilder(String model, Failover failover) {
    this.model = model;
    this.failover = failover;
  }

  void add(Member node, List<Residency> models, boolean usable) {
    for (Residency held : models) {
      if (held.model().equals(model) && !EngineResidency.isAway(held)) {
        if (held.state().isServed()) {
          served.add(held.version());
        }
        if (usable) {
          holdings.add(new Holding(node, held));
        }
      }
    }
  }

  boolean isEmpty() {
    return holdings.isEmpty();
  }

  Holders build() {
    VersionManifests manifests = new VersionManifests(holdings.stream().map(Holding::held));
    holdings.removeIf(holding -> manifests.isOverruled(holding.held()));
    return new Holders(
        nodes(holding -> holding.held().state() == Residency.State.READY),
        nodes(holding -> holding.held().state() == Residency.State.EVICTED),
        nodes(holding -> holding.held().state() != Residency.State.READY),
        nodes(this::isSpare),
        // An engine that has not loaded the model takes over as soon as the others have failed.
        failover.hasStandbys(model)
            || holdings.stream()
                .anyMatch(holding -> EngineResidency.isEngineModel(holding.held())));
  }

  private boolean isSpare(Holding holding) {
    return holding.held().state() == Residency.State.STORED
        && served.contains(holding.held().version())
        && failover.mayStandIn(model, holding.node());
  }

  private SortedMap<Long, List<NodeId>> nodes(Predicate<Holding> which) {
    SortedMap<Long, List<NodeId>> nodes = new TreeMap<>();
    for (Holding holding : holdings) {
      if (which.test(holding)) {
        nodes
            .computeIfAbsent(holding.held().version(), first -> new ArrayList<>())
            .add(holding.node().id());
      }
    }
    return nodes;
  }
}
