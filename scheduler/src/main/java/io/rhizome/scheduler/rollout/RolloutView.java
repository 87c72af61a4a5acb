// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.Rendezvous;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The living nodes and their copies of one model, as one node sees them.
 *
 * @param nodes includes {@code self}; in the same order on all nodes
 * @param enrolled the number of nodes in the mesh, living or not
 * @param retained the versions that other policy needs, which are never unloaded
 * @param remote the nodes behind a NAT or a metered link
 * @param givesUpModel true if {@code self} is drained, and need not keep a copy of the model
 */
public record RolloutView(
    Host self,
    List<Host> nodes,
    int enrolled,
    Set<Long> retained,
    Predicate<NodeId> remote,
    boolean givesUpModel) {
  /** The {@code enrolled} of a leaf, which does not know the size of its fleet. */
  public static final int UNCOUNTED = Integer.MAX_VALUE;

  private static final int CONTACTS = 2;

  /**
   * Creates the view of a mesh whose nodes are all well connected, for a node that is not drained.
   */
  public RolloutView(Host self, List<Host> nodes, int enrolled, Set<Long> retained) {
    this(self, nodes, enrolled, retained, node -> false, false);
  }

  /**
   * A living node.
   *
   * @param stored the versions on its disk, including the served ones
   * @param slowed the versions that fell back from its GPU to the CPU
   * @param standby the served versions that are not in its memory
   */
  public record Host(
      NodeId id,
      String name,
      String site,
      Set<Long> served,
      Set<Long> stored,
      Set<Long> slowed,
      Set<Long> standby) {
    /** Creates a node on which no version fell back. */
    public Host(NodeId id, String name, String site, Set<Long> served, Set<Long> stored) {
      this(id, name, site, served, stored, Collections.emptySet(), Collections.emptySet());
    }

    /** True if the node answers requests for the version. */
    public boolean serves(long version) {
      return served.contains(version);
    }

    /** True if the node serves the version from its memory. */
    public boolean hasLoaded(long version) {
      return serves(version) && !standby.contains(version);
    }

    boolean servesEither(RolloutPlan plan) {
      return serves(plan.from()) || serves(plan.to());
    }
  }

  /** The nodes among which this one spreads news, itself included. */
  List<Host> ring() {
    List<Host> wellConnected = wellConnected();
    if (wellConnected.isEmpty()) {
      return nodes;
    }
    return remote.test(self.id())
        ? nodes.stream().filter(node -> node.site().equals(self.site())).toList()
        : wellConnected;
  }

  /** The well-connected nodes that a remote node asks for news, the preferred one first. */
  List<NodeId> contacts() {
    if (!remote.test(self.id())) {
      return List.of();
    }
    long key = Rendezvous.key(self.site());
    return wellConnected().stream()
        .map(Host::id)
        .sorted(Comparator.comparingLong(node -> Rendezvous.rank(node, key)))
        .limit(CONTACTS)
        .toList();
  }

  private List<Host> wellConnected() {
    return nodes.stream().filter(node -> !remote.test(node.id())).toList();
  }

  boolean isServed(long version) {
    return nodes.stream().anyMatch(node -> node.serves(version));
  }

  boolean isServedAtOwnSite(long version) {
    return nodes.stream().anyMatch(node -> node.site().equals(self.site()) && node.serves(version));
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

  /** Finds one of the {@link #holdersFor} a site on which the new version fell back to the CPU. */
  Optional<Host> findSlowedHolder(String site, RolloutPlan plan) {
    return holdersFor(site, plan).stream()
        .filter(node -> node.slowed().contains(plan.to()))
        .findFirst();
  }

  /** The share of {@link #holdersFor} a site that serve the new version. */
  double loadedShare(String site, RolloutPlan plan) {
    return holdersFor(site, plan).stream()
        .mapToInt(node -> node.serves(plan.to()) ? 1 : 0)
        .average()
        .orElse(0);
  }
}
