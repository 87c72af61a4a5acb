// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.quorum;

import io.rhizome.gossip.NodeId;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The facts about links that decide where votes belong. Neither test blocks.
 *
 * @param metered tests whether the link between two sites is priced, capped, or known to be thin
 * @param dialsOutOnly tests whether other sites cannot connect to a node
 */
public record VoterLinks(BiPredicate<String, String> metered, Predicate<NodeId> dialsOutOnly) {

  /** Groups start from the voters' sites and this many of the largest, to bound the work. */
  private static final int MAX_GROUPS = 16;

  /**
   * Returns the sites that should hold the votes: a group with no metered link in it. The best
   * group has enough nodes, then the most sites, then the most nodes, then the most votes already.
   * Example: if c has priced links to a and b, the result is a and b.
   *
   * @param nodeSites the site of each usable node
   * @param voterSites the site of each voter
   * @param wanted the desired number of voters
   */
  Set<String> homeSites(List<String> nodeSites, List<String> voterSites, int wanted) {
    SortedMap<String, Integer> nodesAt = new TreeMap<>();
    nodeSites.forEach(site -> nodesAt.merge(site, 1, Integer::sum));
    List<String> largestFirst =
        nodesAt.keySet().stream()
            .sorted(Comparator.comparingInt(site -> -nodesAt.getOrDefault(site, 0)))
            .toList();
    return Stream.concat(voterSites.stream().sorted(), largestFirst.stream().limit(MAX_GROUPS))
        .distinct()
        .map(site -> groupOf(site, largestFirst))
        .max(
            Comparator.<Set<String>>comparingLong(
                    group -> Math.min(count(nodeSites, group), wanted))
                .thenComparingInt(Set::size)
                .thenComparingLong(group -> count(nodeSites, group))
                .thenComparingLong(group -> count(voterSites, group)))
        .orElse(Set.of());
  }

  private static long count(List<String> sites, Set<String> group) {
    return sites.stream().filter(group::contains).count();
  }

  /** Starts with one site, and adds each site that has no metered link to those before it. */
  private Set<String> groupOf(String first, List<String> sites) {
    Set<String> group = new TreeSet<>(Set.of(first));
    for (String site : sites) {
      if (group.stream().noneMatch(member -> metered.test(member, site))) {
        group.add(site);
      }
    }
    return group;
  }
}
