// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.placement.VersionKey;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The sites of the mesh for one job, as gossip and policy show them. Immutable.
 *
 * @param key the version that the job's items run; version 0 if no node holds the model
 * @param isCurrent true if requests without a version get this one
 * @param sites the sites with a usable node, by name
 */
record SiteSurvey(VersionKey key, boolean isCurrent, SortedMap<String, SiteNodes> sites) {
  /**
   * The nodes of one site.
   *
   * @param allowed those that may run the items and can be reached, the holders first
   * @param serving those of them that answer for the version without placement
   * @param hasFiles true if any node of the site has the version on disk
   * @param denialReason why policy excludes the site; empty if it does not, or no node can be
   *     reached
   */
  record SiteNodes(
      Place place,
      List<NodeView> allowed,
      List<NodeView> serving,
      boolean hasFiles,
      String denialReason) {}

  /**
   * Surveys the given members. One without a site counts only if it is this node.
   *
   * @param named the version that the model's name stands for; 0 if none is decided
   * @param toStore gives the reason why a site may not store the job
   */
  static SiteSurvey of(
      ClusterView view,
      Collection<NodeId> members,
      Request request,
      long named,
      Function<String, Optional<String>> toStore) {
    Holders holders = view.holders(request.model());
    long current =
        named != 0 || holders.isEmpty() ? named : holders.available(holders.versions()).get(0);
    long version = request.version() == 0 ? current : request.version();
    // A node reloads an evicted version only if no other has it loaded.
    List<NodeId> serving =
        holders
            .byVersion()
            .getOrDefault(version, holders.serving().getOrDefault(version, List.of()));
    Set<NodeId> withFiles = holders.all(version);
    RouteRules rules = view.rules(request);
    SortedMap<String, SiteNodes> sites = new TreeMap<>();
    members.stream()
        .flatMap(id -> view.node(id).stream())
        .filter(node -> !node.place().site().isEmpty() || node.id().equals(view.self()))
        .sorted(
            Comparator.comparing((NodeView node) -> !serving.contains(node.id()))
                .thenComparing(node -> !withFiles.contains(node.id())))
        .collect(Collectors.groupingBy(node -> node.place().site()))
        .forEach((site, nodes) -> {
          List<NodeView> allowed =
              nodes.stream().filter(node -> EligibleSites.mayRun(view, rules, node)).toList();
          sites.put(
              site,
              new SiteNodes(
                  nodes.get(0).place(),
                  allowed,
                  allowed.stream().filter(node -> serving.contains(node.id())).toList(),
                  nodes.stream().anyMatch(node -> withFiles.contains(node.id())),
                  allowed.isEmpty()
                      ? denialReason(view, rules, nodes.get(0))
                      : toStore.apply(site).orElse("")));
        });
    return new SiteSurvey(new VersionKey(request.model(), version), version == current, sites);
  }

  private static String denialReason(ClusterView view, RouteRules rules, NodeView node) {
    String toRun = rules.checkRun(node.place());
    return toRun != null
        ? toRun
        : Objects.requireNonNullElse(rules.checkRelays(view, node.id()), "");
  }

  /** Names the workers for the version: the holders at the given site, or else all holders. */
  Set<String> pool(String home, boolean ofEngines) {
    Collection<String> used = serving(home).isEmpty() ? sites.keySet() : List.of(home);
    Set<String> holders =
        used.stream()
            .flatMap(site -> serving(site).stream())
            .map(holder -> "node " + holder.id())
            .collect(Collectors.toUnmodifiableSet());
    return ofEngines || holders.isEmpty() ? Set.of("model " + key.model()) : holders;
  }

  /** Returns the nodes of a site that answer for the version now. */
  List<NodeView> serving(String site) {
    SiteNodes nodes = sites.get(site);
    return nodes == null ? List.of() : nodes.serving();
  }
}
