// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.gossip.MeteredUpdateThrottle;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.DutyRanks;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.placement.PlacementFeature;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.fleet.FleetNode;
import io.rhizome.scheduler.rollout.RolloutView;
import io.rhizome.store.state.StateDirectory;
import java.util.List;

/** Moves a model from one version to the next, as the Rollout documents of policy ask. */
public final class RolloutFeature implements Feature {
  private final ModelNames names;
  private final KnownMembers members;
  private final PolicyEnrolledMembers enrolled;
  private final PolicyStore policy;
  private final RolloutDriver driver;

  public RolloutFeature(
      PlacementFeature placement,
      Models models,
      ModelNames names,
      StateDirectory state,
      Membership membership,
      KnownMembers members,
      PolicyEnrolledMembers enrolled,
      PeerCalls peers,
      LinkProfiles links,
      PolicyStore policy,
      EventSink events,
      NodeRuntime runtime,
      ShutdownSequence shutdown) {
    this.names = names;
    this.members = members;
    this.enrolled = enrolled;
    this.policy = policy;
    DutyRanks duties = new DutyRanks(links, membership);
    driver =
        shutdown.add(
            new RolloutDriver(
                state,
                new RolloutDriver.Dependencies(
                    membership,
                    () -> countNodes(enrolled.current()),
                    id -> duties.of(id) != DutyRanks.WELL_CONNECTED,
                    () -> policy.image().records(),
                    models,
                    placement::obstacleToLoad,
                    names,
                    peers,
                    new MeteredUpdateThrottle(links, runtime::nanos),
                    events,
                    runtime)));
    placement.followVersions(driver::versions);
    driver.watch(policy);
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
            () -> enrolled.current().mesh().orElse(""),
            driver::status,
            policy::snapshot,
            () -> FleetNode.all(members),
            names)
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
