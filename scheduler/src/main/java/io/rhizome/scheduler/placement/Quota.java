// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.scheduler.RouteRules;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Bounds on the number of copies among some nodes.
 *
 * @param nodes selects the nodes by their labels
 * @param routes narrows the nodes to those that may run requests with these rules
 * @param perSite true if the bounds hold at each site that has such a node, and not in the mesh
 */
public record Quota(
    Predicate<Map<String, String>> nodes, int min, int max, RouteRules routes, boolean perSite) {
  /** Bounds in the whole mesh. */
  public Quota(Predicate<Map<String, String>> nodes, int min, int max, RouteRules routes) {
    this(nodes, min, max, routes, false);
  }

  /** Bounds among nodes at any place. */
  public Quota(Predicate<Map<String, String>> nodes, int min, int max) {
    this(nodes, min, max, RouteRules.NONE);
  }

  /** Returns these bounds for each site, or for the whole mesh. */
  public Quota withPerSite(boolean each) {
    return new Quota(nodes, min, max, routes, each);
  }

  boolean allowsPlace(NodeLedger node) {
    return routes.checkRun(node.node.place()) == null;
  }

  boolean covers(NodeLedger node) {
    return nodes.test(node.labels()) && allowsPlace(node);
  }

  int count(List<NodeLedger> holders) {
    int count = 0;
    for (NodeLedger holder : holders) {
      count += covers(holder) ? 1 : 0;
    }
    return count;
  }
}
