// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.events.Sighting;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.pipelines.previous.PreviousQueues;
import io.rhizome.node.policy.Proposal;
import io.rhizome.v1.ListPipelinesRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Processes cameras and sensors where they are, as the Pipeline documents of policy ask. */
public final class PipelinesFeature implements Feature {
  private static final ListPipelinesRequest ALL = ListPipelinesRequest.getDefaultInstance();

  private final PipelineDriver driver;
  private final PipelineViews views;
  private final BacklogSurvey survey;
  private final QueueHandover handover;
  private volatile Consumer<Sighting> alerts = seen -> {};

  public PipelinesFeature(PipelinesContext node) {
    PipelineSites sites = new PipelineSites(node.membership(), node.routing(), node.names());
    driver = node.shutdown().add(new PipelineDriver(node, sites, seen -> alerts.accept(seen)));
    views = new PipelineViews(node, sites, driver::pipelines);
    survey = new BacklogSurvey(node, driver);
    handover = new QueueHandover(node, driver, sites, views, survey);
  }

  /** Tells a listener, which must not block, what the pipelines of this node see. */
  public void reportSightings(Consumer<Sighting> listener) {
    alerts = listener;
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
