// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.scheduler.RouteRules;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Keeps the files of one version on two nodes. They are in two sites if the files get there without
 * a priced link. A priced link is used only if no other node can take the second copy.
 */
final class StandbySearch {
  private static final int COPIES = 2;

  private final MeshLedger mesh;
  private final VersionLedger version;
  private final PlacementRule rule;
  private final NodeFit fit;

  StandbySearch(MeshLedger mesh, VersionLedger version, PlacementRule rule, NodeFit fit) {
    this.mesh = mesh;
    this.version = version;
    this.rule = rule;
    this.fit = fit;
  }

  /** Chooses a further node for the files, if the nodes that keep them are not enough. */
  Optional<NodeLedger> next(List<NodeLedger> all) {
    Predicate<NodeLedger> counts = counting(all);
    List<NodeLedger> kept = all.stream().filter(counts).toList();
    boolean enough = kept.size() >= COPIES;
    if (sites(kept) >= COPIES) {
      return Optional.empty();
    }
    FailureDomains covered = new FailureDomains(kept);
    return mesh.select(rule.nodes()).bySite().entrySet().stream()
        .filter(site -> !enough || site.getKey() != kept.get(0).site)
        .flatMap(site -> site.getValue().stream())
        .filter(
            node -> !kept.contains(node) && counts.test(node) && fit.obstacleToAdd(node) == null)
        .filter(node -> !enough || fit.fetchesForFree(node))
        .min(
            Comparator.comparing((NodeLedger node) -> !fit.fetchesForFree(node))
                .thenComparingLong(node -> -covered.spreadWith(node, COPIES))
                .thenComparing(node -> !fit.hasFiles(node))
                .thenComparingDouble(fit::cost));
  }

  /** Chooses a standby without which the served copies in {@code kept} are as safe. */
  Optional<NodeLedger> surplus(List<NodeLedger> kept, List<NodeLedger> standbys) {
    return standbys.stream()
        .filter(version::isMovable)
        .filter(standby -> {
          List<NodeLedger> rest =
              kept.stream()
                  .filter(counting(kept))
                  .filter(node -> node != standby && version.has(node, Replica.State::isServed))
                  .toList();
          return rest.size() >= COPIES && sites(rest) >= Math.min(COPIES, sites(kept));
        })
        .max(Comparator.comparingDouble(NodeLedger::costToKeep));
  }

  /** Plans a second copy of the files of a version that needs no standby. */
  Optional<Move> fetch() {
    List<NodeLedger> kept = version.holders(state -> state != Replica.State.FAILED);
    kept.removeIf(node -> fit.obstacleToKeep(node) != null);
    return next(kept).map(node -> mesh.reserve(fit, node, Move.Action.FETCH, Move.Reason.STANDBY));
  }

  /** Only a node with the rights to all tenants can replace another that serves them all. */
  private Predicate<NodeLedger> counting(List<NodeLedger> kept) {
    RouteRules.Subject subject = rule.routes().subject();
    if (subject == null) {
      return node -> true;
    }
    Predicate<NodeLedger> forAll =
        node ->
            node.node
                    .place()
                    .rights()
                    .denialReason(RouteRules.Subject.EVERY_TENANT, subject.model())
                == null;
    return kept.stream().anyMatch(forAll.and(node -> version.has(node, Replica.State::isServed)))
        ? forAll
        : node -> true;
  }

  private static long sites(List<NodeLedger> nodes) {
    return nodes.stream().map(node -> node.site).distinct().count();
  }
}
