// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Bounds on the number of copies among some nodes.
 *
 * @param nodes selects the nodes by their labels
 */
public record Quota(Predicate<Map<String, String>> nodes, int min, int max) {
  boolean covers(NodeLedger node) {
    return nodes.test(node.labels());
  }

  int count(List<NodeLedger> holders) {
    int count = 0;
    for (NodeLedger holder : holders) {
      count += covers(holder) ? 1 : 0;
    }
    return count;
  }
}
