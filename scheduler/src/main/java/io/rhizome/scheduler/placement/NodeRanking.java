// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The nodes in the order of the cost that all models have in common. Kept current during a plan.
 */
final class NodeRanking {
  private final SortedSet<NodeLedger> nodes = new TreeSet<>(NodeRanking::compare);

  private boolean hasGpus;

  private static int compare(NodeLedger one, NodeLedger other) {
    int byCost = Double.compare(one.baseCost(), other.baseCost());
    return byCost != 0 ? byCost : one.node.id().compareTo(other.node.id());
  }

  void add(NodeLedger node) {
    nodes.add(node);
    hasGpus |= node.resources().freeGpuBytes() > 0;
  }

  boolean hasGpus() {
    return hasGpus;
  }

  /** Takes a node out, which has to happen before its cost changes. */
  void remove(NodeLedger node) {
    nodes.remove(node);
  }

  /** The cheapest nodes that meet a condition, at most {@code count}. */
  List<NodeLedger> cheapest(int count, Predicate<NodeLedger> condition) {
    List<NodeLedger> found = new ArrayList<>();
    for (NodeLedger node : nodes) {
      if (found.size() == count) {
        break;
      }
      if (condition.test(node)) {
        found.add(node);
      }
    }
    return found;
  }
}
