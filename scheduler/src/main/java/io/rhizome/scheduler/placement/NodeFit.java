// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.scheduler.Rendezvous;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Judges single nodes for a copy of one model version: hard limits first, then a cost. */
final class NodeFit {
  /**
   * The cost of a transfer and of each of its gigabytes. A cost of 0.1 equals a tenth more copies
   * on a node.
   */
  private static final double TRANSFER_COST = 0.1;

  /**
   * The weight of a hash that makes different models prefer different nodes among nearly equal
   * ones.
   */
  private static final double TIE_BREAK = 0.04 / Long.MAX_VALUE;

  private final VersionLedger version;
  private final PlacementRule rule;
  private final ModelProfile profile;
  private final long hash;
  private final List<NodeLedger> sources;
  private final Map<SiteLedger, Optional<SiteLedger>> cheapestSources = new LinkedHashMap<>();

  NodeFit(VersionLedger version, PlacementRule rule) {
    this.version = version;
    this.rule = rule;
    profile = version.profile();
    hash = Rendezvous.key(version.key.model());
    sources = version.sources();
  }

  /** The reason why a node must not keep a copy; null if it may. */
  @Nullable Obstacle obstacleToKeep(NodeLedger node) {
    if (!rule.nodes().test(node.labels())) {
      return Obstacle.NOT_SELECTED;
    }
    return Obstacle.toHold(rule.routes(), node.node.place(), node.node.report().draining());
  }

  boolean violatesRoute(NodeLedger node) {
    return rule.routes().checkRun(node.node.place()) != null;
  }

  /** The reason why a node cannot take a new copy; null if it can. */
  @Nullable Obstacle obstacleToAdd(NodeLedger node) {
    Obstacle excluded = obstacleToKeep(node);
    if (excluded != null) {
      return excluded;
    }
    if (version.has(node, Replica.State::takesMemory)) {
      return Obstacle.HAS_COPY;
    }
    if (!node.node.reporting()) {
      return Obstacle.NOT_REPORTING;
    }
    if (rule.protects() && version.isDeclined(node)) {
      return Obstacle.DECLINED;
    }
    if (version.crashes.size() >= CrashGuard.MAX_CRASHES) {
      return Obstacle.CRASHES;
    }
    if (version.hasFailed(node)) {
      return Obstacle.FAILED;
    }
    Obstacle toRun = obstacleToRun(node);
    return toRun != null || hasFiles(node) ? toRun : obstacleToFetch(node);
  }

  private @Nullable Obstacle obstacleToRun(NodeLedger node) {
    NodeResources has = node.resources();
    if (!profile.trusted()) {
      return Obstacle.SIGNER;
    }
    if (!profile.engine().isEmpty() && !has.engines().contains(profile.engine())) {
      return Obstacle.ENGINE;
    }
    if (!runsOnGpu(node)) {
      if (rule.device().apply(node.labels()) == PlacementRule.DeviceKind.GPU) {
        return Obstacle.DEVICE;
      }
      if (!fitsInMemory(has)) {
        return Obstacle.MEMORY;
      }
    }
    return node.site.facts.hasPowerBudget() ? obstacleToPower(node) : null;
  }

  private static @Nullable Obstacle obstacleToPower(NodeLedger node) {
    if (!node.site.allReport) {
      return Obstacle.POWER_UNKNOWN;
    }
    return node.site.watts + node.wattsOfNextCopy() > node.site.facts.powerBudgetWatts()
        ? Obstacle.POWER
        : null;
  }

  /** False if a node without a GPU reports that eviction cannot make room for its copy. */
  boolean canReload(NodeLedger node) {
    NodeResources has = node.node.report().resources();
    return !node.node.reporting() || has.freeGpuBytes() > 0 || fitsInMemory(has);
  }

  /** True if the node can load the copy without evicting another model. */
  boolean fitsAtOnce(NodeLedger node) {
    return runsOnGpu(node) || profile.memoryBytes() <= node.resources().freeMemoryBytes();
  }

  private boolean fitsInMemory(NodeResources has) {
    return profile.memoryBytes() - has.evictableBytes() <= has.freeMemoryBytes();
  }

  private @Nullable Obstacle obstacleToFetch(NodeLedger node) {
    if (sources.isEmpty()) {
      return Obstacle.NO_SOURCE;
    }
    if (node.resources().freeSlots() < 1
        || node.resources().freeDiskBytes() < profile.fileBytes()) {
      return Obstacle.DISK;
    }
    return source(node.site).isEmpty() ? Obstacle.LINK_CAP : null;
  }

  /**
   * The cost of a copy on a node: its load and memory, the transfer, and the site's price and
   * energy.
   */
  double cost(NodeLedger node) {
    double memoryShare =
        runsOnGpu(node)
            ? -1
            : Math.min(
                1,
                profile.memoryBytes() / Math.max(1.0, (double) node.resources().freeMemoryBytes()));
    return node.baseCost()
        + memoryShare
        + transferCost(node)
        + TIE_BREAK * (double) Rendezvous.rank(node.node.id(), hash);
  }

  private double transferCost(NodeLedger node) {
    if (hasFiles(node)) {
      return 0;
    }
    SiteLedger source = source(node.site).orElse(node.site);
    double gigabytes = profile.fileBytes() / 1e9;
    return TRANSFER_COST * (1 + gigabytes) * (source == node.site ? 1 : 2)
        + gigabytes * node.site.link(source).pricePerGb();
  }

  /** True if the node gets the files without paying for a link. */
  boolean fetchesForFree(NodeLedger node) {
    return node.site.link(source(node.site).orElse(node.site)).pricePerGb() == 0;
  }

  /** Makes the move that adds a copy, and reserves its resources. */
  Move reserve(NodeLedger node, Move.Action action, Move.Reason reason) {
    Move move =
        new Move(
            action, version.key, node.node.id(), reason, profile, runsOnGpu(node), node.copies());
    node.reserve(move, hasFiles(node));
    if (!hasFiles(node)) {
      source(node.site).ifPresent(from -> node.site.reserveTransfer(from, profile.fileBytes()));
      cheapestSources.remove(node.site);
    }
    version.addReplica(node, Replica.idle(version.key, Replica.State.LOADING, false, profile));
    return move;
  }

  boolean hasFiles(NodeLedger node) {
    return version.has(node, Replica.State::hasFiles);
  }

  boolean runsOnGpu(NodeLedger node) {
    return node.resources().freeGpuBytes() > profile.memoryBytes()
        && rule.device().apply(node.labels()) != PlacementRule.DeviceKind.CPU;
  }

  private Optional<SiteLedger> source(SiteLedger to) {
    return cheapestSources.computeIfAbsent(to, this::findSource);
  }

  private Optional<SiteLedger> findSource(SiteLedger to) {
    SiteLedger cheapest = null;
    for (NodeLedger holder : sources) {
      if (holder.site == to) {
        return Optional.of(to);
      }
      SiteFacts.Link link = to.link(holder.site);
      if (link.remainingBytes() >= profile.fileBytes()
          && (cheapest == null || link.pricePerGb() < to.link(cheapest).pricePerGb())) {
        cheapest = holder.site;
      }
    }
    return Optional.ofNullable(cheapest);
  }
}
