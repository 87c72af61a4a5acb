// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.PlacementProfile;
import io.rhizome.scheduler.placement.ModelProfile;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.Obstacle;
import io.rhizome.scheduler.placement.PlacementNode;
import io.rhizome.scheduler.placement.PlacementPlanner;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.placement.PlacementView;
import io.rhizome.scheduler.placement.VersionKey;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Lets a model follow its jobs to this node's site. Thread-safe; does not block. */
public final class JobCopies {
  private final PlacementView view;
  private final LivePlacementPolicy policy;
  private final PlacementDriver driver;
  private final DemandMeter meter;

  /**
   * This node's prospect of a copy.
   *
   * @param profile the version's needs; empty unless this node has its files
   * @param obstacle the reason why placement would not load it here; empty if it would
   */
  public record Prospect(PlacementProfile profile, String obstacle) {}

  JobCopies(
      PlacementView view, LivePlacementPolicy policy, PlacementDriver driver, DemandMeter meter) {
    this.view = view;
    this.policy = policy;
    this.driver = driver;
    this.meter = meter;
  }

  /** Sets the versions whose jobs must run at this site. Placement keeps each loaded here. */
  public void setNeeded(List<VersionKey> versions) {
    meter.setJobs(versions);
  }

  /** Returns the reason why placement loads a model for no job anywhere, if there is one. */
  public Optional<String> denialReason(String model) {
    Optional<PlacementRule> rule = policy.rule(model);
    if (rule.isEmpty()) {
      return Optional.of("no Placement applies to it (`rhizome placement default` adds one)");
    }
    return rule.map(PlacementRule::placer)
        .map(placer -> "the rule of its Placement chooses its nodes");
  }

  /**
   * Judges this node for a copy.
   *
   * @param known the version's needs, as another node has reported them
   */
  public CompletableFuture<Prospect> prospect(VersionKey key, PlacementProfile known) {
    return driver
        .report()
        .thenApply(report -> prospect(report, key, PlacementMessages.decode(known)));
  }

  private Prospect prospect(NodeReport report, VersionKey key, ModelProfile known) {
    NodeId self = view.membership().self();
    List<PlacementNode> nodes = PlacementNode.of(view, Map.of(self, report), key.model()::equals);
    Optional<Obstacle> obstacle =
        policy
            .rule(key.model())
            .flatMap(rule ->
                PlacementPlanner.obstacleToFollowJob(
                    nodes, view, rule.placedBy(null), self, key, known));
    return new Prospect(
        report.replicas().stream()
            .filter(copy -> copy.key().equals(key) && copy.state().hasFiles())
            .findFirst()
            .map(copy -> PlacementMessages.encode(copy.profile()))
            .orElse(PlacementProfile.getDefaultInstance()),
        obstacle.map(Obstacle::text).orElse(""));
  }
}
