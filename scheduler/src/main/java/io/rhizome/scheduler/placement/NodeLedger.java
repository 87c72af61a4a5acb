// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import java.util.Map;

/** A node during one run of the planner, with the resources that earlier moves have left. */
final class NodeLedger {
  private static final double IMBALANCE = 1.5;

  final PlacementNode node;
  final SiteLedger site;

  /** The numbers of its failure domains, in the order of {@link FailureDomains}. */
  final int[] domains;

  private NodeResources resources;
  private int copies;

  /** The logarithm of the copies for each core, so that only relative differences matter. */
  private double crowding;

  NodeLedger(PlacementNode node, SiteLedger site, int[] domains) {
    this.node = node;
    this.site = site;
    this.domains = domains;
    resources = node.report().resources();
    setCopies(node.report().copies());
  }

  Map<String, String> labels() {
    return node.labels();
  }

  NodeResources resources() {
    return resources;
  }

  int copies() {
    return copies;
  }

  /**
   * The cost of keeping a copy here. It leaves out load and memory, which a move itself changes.
   */
  double costToKeep() {
    return crowding + site.expense;
  }

  /** The part of {@link NodeFit#cost} that is the same for all models. */
  double baseCost() {
    return crowding + utilization() + site.expense;
  }

  /** True if this node is far more crowded than the other would be with one more copy. */
  boolean isFarFullerThan(NodeLedger other) {
    return copies > 2
        && (1.0 + copies) / resources.cores()
            > IMBALANCE * (2.0 + other.copies) / other.resources.cores();
  }

  double utilization() {
    return node.report().busyCores() / resources.cores();
  }

  /** The measured draw and the reserve of its copies. */
  double watts() {
    return resources.watts() + reservedWatts(copies);
  }

  double wattsOfNextCopy() {
    return reservedWatts(copies + 1) - reservedWatts(copies);
  }

  /** Each copy reserves the draw of one core, until all idle cores are reserved. */
  private double reservedWatts(int count) {
    double idleCores = Math.max(0, resources.cores() - node.report().busyCores());
    return resources.wattsPerCopy() * Math.min(count, idleCores);
  }

  /** Reserves the resources for a move that adds a copy. */
  void reserve(Move move, boolean hasFiles) {
    site.watts += wattsOfNextCopy();
    resources = resources.after(move, hasFiles);
    setCopies(copies + 1);
  }

  private void setCopies(int count) {
    copies = count;
    crowding = StrictMath.log((1.0 + count) / resources.cores());
  }
}
