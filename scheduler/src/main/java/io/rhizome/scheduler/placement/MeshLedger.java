// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/** The planner's input, indexed by site and by model. Lives for one run of the planner. */
final class MeshLedger {
  final List<NodeLedger> nodes = new ArrayList<>();
  final NodeRanking ranking;

  /** False for a part of the mesh, whose ranking also has the nodes of other parts. */
  final boolean isWhole;

  final Map<String, SortedMap<Long, VersionLedger>> models = new LinkedHashMap<>();
  private final Map<Predicate<Map<String, String>>, Selection> selections = new LinkedHashMap<>();

  /** The nodes that a selector matches, by site, and the failure domains that they cover. */
  record Selection(Map<SiteLedger, List<NodeLedger>> bySite, FailureDomains domains) {}

  MeshLedger(List<PlacementNode> living, SiteNetwork network) {
    ranking = new NodeRanking();
    isWhole = true;
    Map<List<String>, SiteLedger> sites = new LinkedHashMap<>();
    Map<List<String>, Integer> domainNumbers = new LinkedHashMap<>();
    for (PlacementNode node : living) {
      SiteLedger site =
          sites.computeIfAbsent(
              List.of(node.place().region(), node.place().site()),
              name -> new SiteLedger(node, network));
      NodeLedger ledger = new NodeLedger(node, site, FailureDomains.number(node, domainNumbers));
      nodes.add(ledger);
      site.watts += ledger.watts();
      site.allReport &= node.reporting();
      node.report()
          .replicas()
          .forEach(replica -> version(replica.key()).addReplica(ledger, replica));
      node.report().demand().forEach((key, rate) -> version(key).addDemand(site, rate));
      node.report().jobs().forEach(key -> version(key).jobSites.add(site));
      for (LoadHistory.Attempt attempt : node.report().history().attempts()) {
        if (attempt.crashed()) {
          version(attempt.key()).crashes.add(attempt);
        }
      }
    }
    addExpense(sites.values(), site -> site.facts.pricePerHour());
    addExpense(sites.values(), site -> site.place.energyWeight());
    nodes.forEach(ranking::add);
  }

  /**
   * Creates the ledger of some nodes. It shares their resources with the whole, and has no models.
   */
  MeshLedger(MeshLedger whole, List<NodeLedger> part) {
    ranking = whole.ranking;
    isWhole = false;
    nodes.addAll(part);
  }

  VersionLedger version(VersionKey key) {
    return models
        .computeIfAbsent(key.model(), model -> new TreeMap<>())
        .computeIfAbsent(key.version(), version -> new VersionLedger(key));
  }

  /** Makes the move that adds a copy, reserves its resources, and ranks its node anew. */
  Move reserve(NodeFit fit, NodeLedger node, Move.Action action, Move.Reason reason) {
    ranking.remove(node);
    Move move = fit.reserve(node, action, reason);
    ranking.add(node);
    return move;
  }

  Selection select(Predicate<Map<String, String>> selector) {
    return selections.computeIfAbsent(selector, this::evaluate);
  }

  private Selection evaluate(Predicate<Map<String, String>> selector) {
    List<NodeLedger> selected =
        nodes.stream().filter(node -> selector.test(node.labels())).toList();
    Map<SiteLedger, List<NodeLedger>> bySite = new LinkedHashMap<>();
    selected.forEach(
        node -> bySite.computeIfAbsent(node.site, site -> new ArrayList<>()).add(node));
    return new Selection(bySite, new FailureDomains(selected));
  }

  /** Adds each site's share of the highest value. An infinite value counts as the highest. */
  private static void addExpense(Collection<SiteLedger> sites, ToDoubleFunction<SiteLedger> value) {
    double highest =
        sites.stream()
            .mapToDouble(value)
            .filter(Double::isFinite)
            .reduce(Double.MIN_NORMAL, Math::max);
    sites.forEach(site -> site.expense += Math.min(1, value.applyAsDouble(site) / highest));
  }
}
