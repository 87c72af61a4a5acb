// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import io.rhizome.gossip.NodeId;
import java.util.List;
import java.util.Set;

/**
 * The living nodes and their copies of one model, as one node sees them.
 *
 * @param nodes includes {@code self}; in the same order on all nodes
 * @param admitted the number of nodes in the mesh, living or not
 * @param retained the versions that other policy needs, which are never unloaded
 */
public record RolloutView(Host self, List<Host> nodes, int admitted, Set<Long> retained) {
  /**
   * A living node.
   *
   * @param stored the versions on its disk, including the served ones
   */
  public record Host(NodeId id, String name, String site, Set<Long> served, Set<Long> stored) {
    /** True if the node answers requests for the version. */
    public boolean serves(long version) {
      return served.contains(version);
    }

    boolean servesEither(RolloutPlan plan) {
      return serves(plan.from()) || serves(plan.to());
    }
  }

  boolean isServed(long version) {
    return nodes.stream().anyMatch(node -> node.serves(version));
  }

  boolean isStored(long version) {
    return nodes.stream().anyMatch(node -> node.stored().contains(version));
  }

  List<String> sites() {
    return nodes.stream().map(Host::site).distinct().toList();
  }

  List<String> hostSites(RolloutPlan plan) {
    return nodes.stream()
        .filter(node -> node.servesEither(plan))
        .map(Host::site)
        .distinct()
        .toList();
  }

  /** The nodes that answer a site's requests: its own holders, or else all holders. */
  List<Host> holdersFor(String site, RolloutPlan plan) {
    List<Host> all = nodes.stream().filter(node -> node.servesEither(plan)).toList();
    List<Host> local = all.stream().filter(node -> node.site().equals(site)).toList();
    return local.isEmpty() ? all : local;
  }

  /** The share of {@link #holdersFor} a site that serve the new version. */
  double loadedShare(String site, RolloutPlan plan) {
    return holdersFor(site, plan).stream()
        .mapToInt(node -> node.serves(plan.to()) ? 1 : 0)
        .average()
        .orElse(0);
  }
}
