// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.gossip.RareUpdates;
import io.rhizome.node.mesh.transport.DutyRanks;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.models.placement.PlacementFeature;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.fleet.FleetNode;
import io.rhizome.scheduler.rollout.RolloutView;
import java.util.List;

/** Moves a model from one version to the next, as the Rollout documents of policy ask. */
public final class RolloutFeature implements Feature {
  private final RolloutContext node;
  private final RolloutDriver driver;

  public RolloutFeature(RolloutContext node, PlacementFeature placement) {
    this.node = node;
    DutyRanks duties = new DutyRanks(node.links(), node.membership());
    driver =
        node.shutdown()
            .add(
                new RolloutDriver(
                    node.state(),
                    new RolloutDriver.Dependencies(
                        node.membership(),
                        () -> countNodes(node.enrolled().current()),
                        id -> duties.of(id) != DutyRanks.WELL_CONNECTED,
                        () -> node.policy().image().records(),
                        node.models(),
                        placement::obstacleToLoad,
                        node.names(),
                        node.peers(),
                        new RareUpdates(node.links(), node.runtime()::nanos),
                        node.events(),
                        node.runtime())));
    placement.followVersions(driver::versions);
    driver.watch(node.policy());
  }

  private static int countNodes(Enrollments known) {
    return known.policy().lacksFarNodes() ? RolloutView.UNCOUNTED : known.nodes().size();
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(new RolloutPeerService(driver)));
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(new RolloutService(driver::status), RolloutService.PERMISSIONS));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    new RolloutEndpoints(
            routes,
            () -> node.enrolled().current().mesh().orElse(""),
            driver::status,
            node.policy()::snapshot,
            () -> FleetNode.all(node.members()),
            node.names())
        .add();
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    driver.reports.bindTo(registry);
  }

  @Override
  public List<Problem> problems() {
    return driver.reports.problems();
  }

  @Override
  public void drain() {
    driver.close();
  }
}
