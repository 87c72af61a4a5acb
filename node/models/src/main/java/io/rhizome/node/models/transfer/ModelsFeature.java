// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.transfer;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.models.Models;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.policy.sites.SiteAccounts;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Offers this node's models to peers, and loads those of its last run at the start. */
public final class ModelsFeature implements Feature {
  private static final Logger log = LoggerFactory.getLogger(ModelsFeature.class);

  private static final long REFETCH_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final Models models;
  private final LongSupplier nanoClock;
  private final Executor blocking;
  private final Timers timers;
  private final OutdatedConversions conversions;

  public ModelsFeature(
      NodeId self,
      Models models,
      PolicyEnrolledMembers enrolled,
      PolicyRouting routing,
      Access access,
      SiteAccounts accounts,
      EventLoops loops,
      Executor blocking) {
    this.models = models;
    nanoClock = loops.runtime()::nanos;
    this.blocking = blocking;
    timers = loops.timers();
    conversions = new OutdatedConversions(models::verifiedFiles, blocking);
    models.onNoGpuRoom(new GpuWatch(models, timers)::reviewLater);
    models.setRevocations(signer -> enrolled.current().revoked(signer).isPresent());
    models.setRights(() -> enrolled.current().rights(self));
    models.setTransferRules(
        new PolicyTransferRules(routing, access::isPolicyAwaited, accounts::linkTo));
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(
        PeerService.of(new ModelService(models.exports(), nanoClock)).blockingOn(blocking));
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    new ModelMetrics(models, models.transfers()).bindTo(registry);
  }

  @Override
  public void start() throws InterruptedException {
    try {
      models.start().get();
    } catch (ExecutionException e) {
      log.error("the models of the last run could not be loaded", e.getCause());
    }
    fetchLostModels();
  }

  private void fetchLostModels() {
    if (!models.lost().isEmpty()) {
      models.lost().fetch();
      var _ = timers.schedule(this::fetchLostModels, REFETCH_NANOS);
    }
  }

  @Override
  public List<Problem> problems() {
    return Stream.of(
            models.lost().problem().stream(),
            GpuWatch.problem(models.gpuFallbacks()).stream(),
            conversions
                .problems(
                    models.manifests(),
                    model -> models.ready(model.name(), model.version()).isPresent())
                .stream())
        .flatMap(problems -> problems)
        .toList();
  }
}
