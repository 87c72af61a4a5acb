// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.placement.Quota;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The copies of one version under a rule with per-site quotas. A site is asked for no more copies
 * than it has nodes that can take one, so that an absent or paused node is one problem, and not one
 * for each model.
 *
 * @param wanted the sum of the sites' minimums, and of that of the other nodes
 * @param shortSites the sites that lack copies, in alphabetical order
 */
record SiteCopies(int wanted, List<String> shortSites) {
  /** Stands for the nodes without a per-site quota, which are counted together. */
  private static final String SHARED = "the other nodes";

  private static final class Tally {
    int nodes;
    int ready;
    int minimum;
  }

  /**
   * Counts the copies.
   *
   * @param allowed the labels of each usable node whose copy would count
   */
  static SiteCopies of(
      PlacementRule rule, Map<NodeId, Map<String, String>> allowed, Set<NodeId> ready) {
    SortedMap<String, Tally> sites = new TreeMap<>();
    allowed.forEach((node, labels) -> {
      boolean perSite = rule.isPerSite(labels);
      Tally site =
          sites.computeIfAbsent(
              perSite ? labels.getOrDefault("site", "") : SHARED, name -> new Tally());
      site.nodes++;
      site.ready += ready.contains(node) ? 1 : 0;
      for (Quota quota : rule.quotas()) {
        if (quota.perSite() == perSite && quota.nodes().test(labels)) {
          site.minimum = Math.max(site.minimum, quota.min());
        }
      }
    });
    int wanted = 0;
    List<String> shortSites = new ArrayList<>();
    for (Map.Entry<String, Tally> site : sites.entrySet()) {
      int possible = Math.min(site.getValue().minimum, site.getValue().nodes);
      wanted += possible;
      if (site.getValue().ready < possible) {
        shortSites.add(site.getKey());
      }
    }
    return new SiteCopies(wanted, shortSites);
  }
}
