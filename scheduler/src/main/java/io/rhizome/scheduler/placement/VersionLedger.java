// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** The copies of one model version and the demand for it, collected from all reports. */
final class VersionLedger {
  final VersionKey key;
  final Map<NodeLedger, Replica> replicas = new LinkedHashMap<>();

  /** Requests a second, by the site where they enter. */
  final Map<SiteLedger, Double> demand = new LinkedHashMap<>();

  /** The sites at which a job must run. */
  final Set<SiteLedger> jobSites = new LinkedHashSet<>();

  /** The loads during which a node died. */
  final Set<LoadHistory.Attempt> crashes = new LinkedHashSet<>();

  /** Nodes outside of this ledger's part of the mesh that have the files. */
  private final List<NodeLedger> outsideSources = new ArrayList<>();

  private ModelProfile profile = ModelProfile.UNKNOWN;

  VersionLedger(VersionKey key) {
    this.key = key;
  }

  /**
   * Returns the ledger of some nodes and of the demand at some sites, which may fetch from these
   * sources.
   */
  VersionLedger part(
      List<NodeLedger> nodes, Collection<SiteLedger> sites, List<NodeLedger> sources) {
    VersionLedger part = new VersionLedger(key);
    part.profile = profile;
    part.crashes.addAll(crashes);
    part.outsideSources.addAll(sources);
    for (NodeLedger node : nodes) {
      Replica replica = replicas.get(node);
      if (replica != null) {
        part.replicas.put(node, replica);
      }
    }
    for (SiteLedger site : sites) {
      Double rate = demand.get(site);
      if (rate != null) {
        part.demand.put(site, rate);
      }
      if (jobSites.contains(site)) {
        part.jobSites.add(site);
      }
    }
    return part;
  }

  /** The nodes from which a new copy can get its files. */
  List<NodeLedger> sources() {
    List<NodeLedger> sources = holders(Replica.State::hasFiles);
    sources.addAll(outsideSources);
    return sources;
  }

  void addReplica(NodeLedger node, Replica replica) {
    replicas.put(node, replica);
    addProfile(replica.profile());
  }

  void addProfile(ModelProfile reported) {
    if (!reported.engine().isEmpty() && reported.memoryBytes() >= profile.memoryBytes()) {
      profile = reported;
    }
  }

  void addDemand(SiteLedger site, double rate) {
    demand.merge(site, rate, Double::sum);
  }

  /** Counts the demand for another version, and its work on this version's nodes, as own. */
  void addTrafficOf(VersionLedger other) {
    other.demand.forEach(this::addDemand);
    other.replicas.forEach((node, theirs) ->
        replicas.computeIfPresent(
            node,
            (same, own) ->
                new Replica(
                    key,
                    own.state(),
                    own.pinned(),
                    own.profile(),
                    Math.max(own.serviceSeconds(), theirs.serviceSeconds()),
                    own.busyCores() + theirs.busyCores(),
                    own.failure())));
  }

  /** The reported profile that needs the most memory. */
  ModelProfile profile() {
    return profile;
  }

  /** True if the node has a copy in such a state. */
  boolean has(NodeLedger node, Predicate<Replica.State> state) {
    Replica replica = replicas.get(node);
    return replica != null && state.test(replica.state());
  }

  boolean isDeclined(NodeLedger node) {
    Replica replica = replicas.get(node);
    return replica != null && replica.isDeclined();
  }

  boolean hasFailed(NodeLedger node) {
    Replica replica = replicas.get(node);
    return replica != null && !replica.failure().isEmpty();
  }

  List<NodeLedger> holders(Predicate<Replica.State> state) {
    List<NodeLedger> holders = new ArrayList<>();
    replicas.forEach((node, replica) -> {
      if (state.test(replica.state())) {
        holders.add(node);
      }
    });
    return holders;
  }

  /** True if the node has a copy that placement may unload. */
  boolean isMovable(NodeLedger node) {
    Replica replica = replicas.get(node);
    return replica != null && !replica.pinned() && replica.state().isServed();
  }

  Move unload(NodeLedger node, Move.Reason reason) {
    return new Move(Move.Action.UNLOAD, key, node.node.id(), reason, profile, false, node.copies());
  }
}
