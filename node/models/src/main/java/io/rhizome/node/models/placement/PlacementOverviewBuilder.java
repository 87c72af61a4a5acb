// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.models.placement.PlacementDocuments.Document;
import io.rhizome.node.policy.resources.PlacementSpec;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.Obstacle;
import io.rhizome.scheduler.placement.PlacementNode;
import io.rhizome.scheduler.placement.PlacementPlan;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.placement.Replica;
import io.rhizome.scheduler.placement.VersionKey;
import io.rhizome.v1.PlacementOverview;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Describes a plan, and the copies that it starts from, for operators. */
final class PlacementOverviewBuilder {
  private final PlacementDocuments documents;
  private final PlacementDocuments enforced;
  private final Map<NodeId, String> names = new HashMap<>();
  private final NavigableMap<VersionKey, List<PlacementOverview.Copy>> copies = new TreeMap<>();
  private final Set<String> usedDocuments = new TreeSet<>();

  /** The enforced documents that act on a model for which a plan-only document is shown. */
  private final Set<String> actingDocuments = new TreeSet<>();

  private final PlacementOverview.Builder overview = PlacementOverview.newBuilder();

  private PlacementOverviewBuilder(PlacementDocuments documents) {
    this.documents = documents;
    enforced = documents.enforced();
  }

  static PlacementOverview build(
      PlacementDocuments documents, List<PlacementNode> nodes, PlacementPlan plan) {
    PlacementOverviewBuilder builder = new PlacementOverviewBuilder(documents);
    nodes.stream()
        .sorted(Comparator.comparing(PlacementOverviewBuilder::name))
        .forEach(builder::addNode);
    plan.targets().stream()
        .sorted(Comparator.comparing(PlacementPlan.Target::key))
        .forEach(builder::addTarget);
    plan.targets().forEach(target -> builder.noteNewerVersions(target, plan));
    plan.moves().forEach(move -> builder.addMove(move, false));
    plan.deferred().forEach(move -> builder.addMove(move, true));
    documents.all().forEach(builder::addNotes);
    if (documents.all().isEmpty()) {
      builder.overview.addNotes(
          "policy has no Placement; `rhizome policy schema Placement` shows its fields");
    }
    return builder.overview.addAllNotes(documents.problems()).build();
  }

  private static String name(PlacementNode node) {
    return node.labels().getOrDefault("name", node.id().shortName());
  }

  private void addNode(PlacementNode node) {
    names.put(node.id(), name(node));
    if (!node.reporting() || node.report().draining()) {
      overview.addNotes(
          name(node)
              + " takes no copies: "
              + (node.reporting() ? Obstacle.DRAINING : Obstacle.NOT_REPORTING).text());
    }
    for (Replica replica : node.report().replicas()) {
      if (!replica.isDeclined()
          && (replica.state() != Replica.State.STORED || !replica.failure().isEmpty())) {
        Optional<PlacementRule> rule = documents.rule(replica.key().model());
        copies
            .computeIfAbsent(replica.key(), key -> new ArrayList<>())
            .add(
                PlacementOverview.Copy.newBuilder()
                    .setNode(name(node))
                    .setState(replica.state().name())
                    .setPinned(replica.pinned())
                    .setFailure(replica.failure())
                    .setNotCounted(
                        rule.map(placed ->
                                node.report().draining()
                                    ? Obstacle.DRAINING
                                    : placed.obstacleToCount(node.labels(), node.place()))
                            .map(Obstacle::text)
                            .orElse(""))
                    .setStandby(
                        replica.state() == Replica.State.EVICTED
                            && !replica.pinned()
                            && rule.filter(PlacementRule::protects).isPresent())
                    .build());
      }
    }
  }

  private void addTarget(PlacementPlan.Target target) {
    String name = target.key().model();
    List<String> placements = documents.applyingTo(name).stream().map(Document::name).toList();
    usedDocuments.addAll(placements);
    if (isPlanOnly(name)) {
      enforced.applyingTo(name).forEach(document -> actingDocuments.add(document.name()));
    }
    PlacementRule rule = documents.rule(name).orElseThrow();
    PlacementOverview.Model.Builder model =
        overview
            .addModelsBuilder()
            .setName(name)
            .setVersion(target.key().version())
            .addAllPlacements(placements)
            .setMinimum(rule.protects() ? Math.max(1, rule.minimum()) : rule.minimum())
            .addAllCopies(copies.getOrDefault(target.key(), List.of()))
            .setRequestsPerSecond(target.requestsPerSecond())
            .setMissing(target.missing())
            .setPlanOnly(isPlanOnly(name));
    if (rule.protects()) {
      noteMissingStandby(target.key());
    }
    target.obstacles().forEach((obstacle, nodes) -> model.putObstacles(obstacle.text(), nodes));
  }

  private void noteMissingStandby(VersionKey key) {
    if (copies.getOrDefault(key, List.of()).stream()
            .filter(copy -> copy.getNotCounted().isEmpty())
            .count()
        < 2) {
      overview.addNotes(
          key
              + " has no standby yet: that needs another allowed node with room, on which no operator unloaded it");
    }
  }

  /** Names the loaded versions that are newer than every placed one. */
  private void noteNewerVersions(PlacementPlan.Target target, PlacementPlan plan) {
    VersionKey placed = target.key();
    List<VersionKey> newer =
        List.copyOf(
            copies
                .subMap(placed, false, new VersionKey(placed.model(), Long.MAX_VALUE), true)
                .keySet());
    if (!newer.isEmpty()
        && plan.targets().stream().map(PlacementPlan.Target::key).noneMatch(newer::contains)) {
      overview.addNotes(
          "%s is not placed: version %d gets the requests until a rollout moves them"
              .formatted(newer.get(newer.size() - 1), placed.version()));
    }
  }

  private void addMove(Move move, boolean deferred) {
    overview
        .addMovesBuilder()
        .setAction(move.action().name())
        .setModel(move.key().model())
        .setVersion(move.key().version())
        .setNode(names.get(move.node()))
        .setReason(move.reason().name())
        .setExplanation(move.reason().text())
        .setDeferred(deferred)
        .setPlanOnly(isPlanOnly(move.key().model()));
  }

  private boolean isPlanOnly(String model) {
    return !documents.applyingTo(model).stream().allMatch(Document::isEnforced);
  }

  private void addNotes(Document document) {
    String subject = "Placement/" + document.name();
    if (!document.isEnforced()) {
      overview.addNotes(
          subject
              + " only reports its plan: "
              + (document.spec().mode() == PlacementSpec.Mode.UNSET
                  ? "an earlier release stored it; apply it again to enforce it"
                  : "set 'spec.mode' to enforce"));
    }
    if (actingDocuments.contains(document.name())) {
      overview.addNotes(subject + " still moves its models that are shown as plan only");
    } else if (!document.protects() && !usedDocuments.contains(document.name())) {
      overview.addNotes(
          "%s applies to no model: no living node has '%s', or a more specific Placement applies"
              .formatted(subject, document.spec().model()));
    }
  }
}
