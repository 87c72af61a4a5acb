// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The searches for the holders of one model version. Each site with a per-site quota has a {@link
 * ReplicaSearch} of its own, and all other nodes share one. The work therefore grows in proportion
 * to the sites, and a site that lacks copies holds up no other.
 */
final class VersionSearch {
  /** The holders at other sites among which a site looks for the cheapest source. */
  private static final int MAX_OUTSIDE_SOURCES = 16;

  private final VersionLedger version;
  private final List<ReplicaSearch> parts = new ArrayList<>();
  private final Map<NodeLedger, ReplicaSearch> siteParts = new LinkedHashMap<>();

  /** The search among the nodes without a per-site quota; null if the rule selects none of them. */
  private final @Nullable ReplicaSearch shared;

  VersionSearch(MeshLedger mesh, VersionLedger version, PlacementRule rule) {
    this.version = version;
    Map<SiteLedger, List<NodeLedger>> sites = new LinkedHashMap<>();
    List<NodeLedger> others = new ArrayList<>();
    if (rule.hasSiteQuotas()) {
      for (NodeLedger node : mesh.nodes) {
        (rule.isPerSite(node.labels())
                ? sites.computeIfAbsent(node.site, site -> new ArrayList<>())
                : others)
            .add(node);
      }
    }
    shared =
        sites.isEmpty() ? new ReplicaSearch(mesh, version, rule) : split(mesh, rule, sites, others);
    if (shared != null) {
      parts.add(shared);
    }
  }

  /** Adds the search of each site, and returns that of the other nodes. */
  private @Nullable ReplicaSearch split(
      MeshLedger mesh,
      PlacementRule rule,
      Map<SiteLedger, List<NodeLedger>> sites,
      List<NodeLedger> others) {
    List<NodeLedger> sources =
        version.sources().stream()
            .sorted(Comparator.comparing(node -> sites.containsKey(node.site)))
            .limit(MAX_OUTSIDE_SOURCES)
            .toList();
    sites.forEach((site, nodes) -> {
      ReplicaSearch search =
          new ReplicaSearch(
              new MeshLedger(mesh, nodes),
              version.part(nodes, List.of(site), sources),
              rule.withQuotas(quota -> quota.perSite() && nodes.stream().anyMatch(quota::covers)));
      parts.add(search);
      nodes.forEach(node -> siteParts.put(node, search));
    });
    if (others.stream().noneMatch(node -> rule.nodes().test(node.labels()))) {
      return null;
    }
    List<SiteLedger> origins =
        others.stream()
            .map(node -> node.site)
            .distinct()
            .filter(site -> !sites.containsKey(site))
            .toList();
    return new ReplicaSearch(
        new MeshLedger(mesh, others),
        version.part(others, origins, sources),
        rule.withQuotas(quota -> !quota.perSite()));
  }

  private @Nullable ReplicaSearch partOf(NodeLedger node) {
    return siteParts.getOrDefault(node, shared);
  }

  void reachMinimum(List<Move> moves) {
    parts.forEach(part -> part.reachMinimum(moves));
  }

  /**
   * See {@link ReplicaSearch#replace}. Only rules that protect replace, and they have no per-site
   * quota.
   */
  void replace(List<NodeLedger> older, List<Move> moves) {
    if (shared != null) {
      shared.replace(older, moves);
    }
  }

  void improve(List<Move> moves) {
    parts.forEach(part -> part.improve(moves));
  }

  @Nullable Obstacle obstacleToFollowJob(NodeLedger node) {
    ReplicaSearch part = partOf(node);
    return part == null ? Obstacle.NOT_SELECTED : part.obstacleToFollowJob(node);
  }

  /**
   * True if the node's part has enough copies without it. A node outside of all parts waits for any
   * one.
   */
  boolean allowsUnload(NodeLedger node) {
    ReplicaSearch part = partOf(node);
    return part == null
        ? parts.stream().anyMatch(each -> each.allowsUnload(node))
        : part.allowsUnload(node);
  }

  /** Sorts the unloads into those that are safe now and those that have to wait. */
  void addUnloads(List<Move> moves, List<Move> deferred) {
    parts.forEach(part -> part.addUnloads(moves, deferred));
    if (shared == null) {
      for (NodeLedger node : version.replicas.keySet()) {
        if (partOf(node) == null && version.isMovable(node)) {
          (allowsUnload(node) ? moves : deferred)
              .add(version.unload(node, Move.Reason.NOT_ALLOWED));
        }
      }
    }
  }

  /**
   * The sum of the parts' targets. A site misses no more copies than it has living nodes without
   * one.
   */
  PlacementPlan.Target target() {
    Map<ReplicaSearch, Integer> siteNodes = new LinkedHashMap<>();
    siteParts.values().forEach(part -> siteNodes.merge(part, 1, Integer::sum));
    int copies = 0;
    int missing = 0;
    double requestsPerSecond = 0;
    Map<Obstacle, Integer> obstacles = new TreeMap<>();
    for (ReplicaSearch part : parts) {
      PlacementPlan.Target target = part.target();
      copies += target.copies();
      int lacking =
          Math.min(
              target.missing(), siteNodes.getOrDefault(part, Integer.MAX_VALUE) - target.copies());
      missing += lacking;
      requestsPerSecond += target.requestsPerSecond();
      if (lacking > 0) {
        target
            .obstacles()
            .forEach((obstacle, nodes) -> obstacles.merge(obstacle, nodes, Integer::sum));
      }
    }
    return new PlacementPlan.Target(version.key, copies, missing, requestsPerSecond, obstacles);
  }
}
