// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.pipelines.previous.PreviousQueues;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.v1.ListPipelinesRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Processes cameras and sensors where they are, as the Pipeline documents of policy ask. */
public final class PipelinesFeature implements Feature {
  private static final ListPipelinesRequest ALL = ListPipelinesRequest.getDefaultInstance();

  private final PipelineDriver driver;
  private final PipelineViews views;
  private final BacklogSurvey survey;
  private final QueueHandover handover;

  public PipelinesFeature(
      ThisNode self,
      PipelineDriver driver,
      PipelineSites sites,
      Membership membership,
      KnownMembers members,
      PolicyEnrolledMembers enrolled,
      PeerCalls peers,
      PolicyStore policy,
      OperatorProofs proofs,
      NodeRuntime runtime,
      Executor blocking) {
    this.driver = driver;
    views =
        new PipelineViews(self.id(), sites, driver::pipelines, peers, policy, runtime, blocking);
    survey = new BacklogSurvey(self, driver, members, peers, policy, proofs, runtime);
    handover =
        new QueueHandover(
            self.id(), driver, sites, views, survey, membership, enrolled, peers, runtime::nanos);
  }

  /** Names the queued results that a proposal would leave without their sinks. Does not block. */
  public CompletableFuture<List<String>> lossesOf(Proposal proposal) {
    return survey.lossesOf(proposal);
  }

  /** The queued messages, for which a step back to release 0.6 must wait. */
  public PreviousQueues previousQueues() {
    return driver.previousQueues();
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(new PipelinePeerService(driver, views, survey, handover)));
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(
            new PipelineService(views, survey, handover), PipelineService.PERMISSIONS));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    new PipelineEndpoints(routes, () -> views.list(ALL), views::frame).add();
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    registry
        .getPrometheusRegistry()
        .register(new PipelineMetrics(() -> views.listOwn(ALL).getPipelinesList()));
  }

  @Override
  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>(survey.problems());
    driver.pipelines().values().forEach(pipeline -> problems.addAll(pipeline.problems()));
    return problems;
  }

  @Override
  public void start() {
    driver.start(handover::moveMessages);
  }

  @Override
  public void drain() {
    driver.drain();
  }

  @Override
  public void stopWork() {
    driver.stopWork();
  }
}
