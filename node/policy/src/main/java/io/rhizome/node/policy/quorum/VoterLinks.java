// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.link.SitePrices;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The facts about links that decide where votes belong. No test blocks.
 *
 * @param metered tests whether the link between two sites is priced, capped, or known to be thin
 * @param dialsOutOnly tests whether other sites cannot connect to a node
 * @param prices tells which sites are priced, and which are leaves
 */
public record VoterLinks(
    BiPredicate<String, String> metered,
    Predicate<NodeId> dialsOutOnly,
    Supplier<SitePrices> prices) {

  /**
   * Bounds the work: groups start from the voters' sites and so many others, and test so many of
   * their sites.
   */
  private static final int MAX_GROUPS = 16;

  /** Creates the facts of a mesh without priced sites. */
  public VoterLinks(BiPredicate<String, String> metered, Predicate<NodeId> dialsOutOnly) {
    this(metered, dialsOutOnly, () -> SitePrices.NONE);
  }

  boolean isWellConnected(NodeId node, String site) {
    return !dialsOutOnly.test(node) && !prices.get().isPricedSite(site);
  }

  /**
   * Returns the sites that should hold the votes: a group with no metered link in it. The best
   * group has enough nodes, then enough well-connected ones, then the most sites, then the most
   * nodes, then the most votes already. Example: if c has priced links to a and b, the result is a
   * and b.
   *
   * @param nodeSites the site of each usable node
   * @param wellConnectedSites the site of each usable node that is well connected
   * @param voterSites the site of each voter
   * @param wanted the desired number of voters
   */
  Set<String> homeSites(
      List<String> nodeSites,
      List<String> wellConnectedSites,
      List<String> voterSites,
      int wanted) {
    SortedMap<String, Integer> nodesAt = new TreeMap<>();
    nodeSites.forEach(site -> nodesAt.merge(site, 1, Integer::sum));
    Set<String> reachable = Set.copyOf(wellConnectedSites);
    List<String> largestFirst =
        nodesAt.keySet().stream()
            .sorted(
                Comparator.comparing((String site) -> !reachable.contains(site))
                    .thenComparingInt(site -> -nodesAt.getOrDefault(site, 0)))
            .toList();
    return Stream.concat(voterSites.stream().sorted(), largestFirst.stream().limit(MAX_GROUPS))
        .distinct()
        .map(site -> groupOf(site, largestFirst))
        .max(
            Comparator.<Set<String>>comparingLong(
                    group -> Math.min(count(nodeSites, group), wanted))
                .thenComparingLong(group -> Math.min(count(wellConnectedSites, group), wanted))
                .thenComparingInt(Set::size)
                .thenComparingLong(group -> count(nodeSites, group))
                .thenComparingLong(group -> count(voterSites, group)))
        .orElse(Set.of());
  }

  private static long count(List<String> sites, Set<String> group) {
    return sites.stream().filter(group::contains).count();
  }

  /**
   * Starts with one site, and adds each site that has no metered link to the first ones before it.
   */
  private Set<String> groupOf(String first, List<String> sites) {
    Set<String> group = new LinkedHashSet<>(Set.of(first));
    for (String site : sites) {
      if (group.stream().limit(MAX_GROUPS).noneMatch(member -> metered.test(member, site))) {
        group.add(site);
      }
    }
    return group;
  }
}
