// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.placers.CopyOptions;
import io.rhizome.scheduler.placers.GuardedPlacer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** The answer of a user's placement rule for one model version. */
final class PlacerChoice {
  private final Map<NodeLedger, Integer> ranks = new LinkedHashMap<>();

  /** Asks the rule. Its candidates are the holders, and the nodes that can take a copy. */
  PlacerChoice(
      GuardedPlacer placer,
      MeshLedger mesh,
      VersionLedger version,
      NodeFit fit,
      List<NodeLedger> holders,
      int minimum) {
    SortedMap<NodeId, NodeLedger> allowed = new TreeMap<>();
    holders.forEach(node -> allowed.put(node.node.id(), node));
    mesh.nodes.stream()
        .filter(node -> fit.obstacleToAdd(node) == null)
        .forEach(node -> allowed.put(node.node.id(), node));
    SortedMap<String, Double> demand = new TreeMap<>();
    version.demand.forEach((site, rate) -> demand.merge(site.place.site(), rate, Double::sum));
    Map<SiteLedger, SortedMap<String, Double>> delays = new LinkedHashMap<>();
    List<CopyOptions.Candidate> candidates = new ArrayList<>();
    for (NodeLedger node : allowed.values()) {
      candidates.add(
          new CopyOptions.Candidate(
              node.node.id(),
              node.node.place(),
              Collections.unmodifiableSortedMap(new TreeMap<>(node.labels())),
              holders.contains(node),
              node.resources().cores(),
              node.utilization(),
              node.site.facts.pricePerHour(),
              delays.computeIfAbsent(node.site, site -> delaysTo(site, version))));
    }
    CopyOptions options =
        new CopyOptions(
            version.key.model(),
            version.key.version(),
            version.profile().fileBytes(),
            minimum,
            Collections.unmodifiableSortedMap(demand),
            List.copyOf(candidates));
    placer.choose(options).forEach(id -> ranks.put(allowed.get(id), ranks.size()));
  }

  private static SortedMap<String, Double> delaysTo(SiteLedger site, VersionLedger version) {
    SortedMap<String, Double> seconds = new TreeMap<>();
    for (SiteLedger origin : version.demand.keySet()) {
      seconds.put(origin.place.site(), origin == site ? 0 : origin.distanceSeconds(site));
    }
    return Collections.unmodifiableSortedMap(seconds);
  }

  /** Returns the chosen nodes, the most important first. */
  Set<NodeLedger> nodes() {
    return ranks.keySet();
  }

  /** Returns a node's position in the answer. The nodes that were not chosen share the last. */
  int rank(NodeLedger node) {
    return ranks.getOrDefault(node, ranks.size());
  }
}
