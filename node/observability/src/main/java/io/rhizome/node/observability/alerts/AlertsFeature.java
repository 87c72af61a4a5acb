// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AlertPeerServiceGrpc;
import io.rhizome.mesh.v1.AlertState;
import io.rhizome.mesh.v1.GetAlertStateRequest;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.events.PipelineSighting;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.RoundDriver;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.observability.alerts.rules.AlertOwners;
import io.rhizome.node.observability.alerts.rules.AlertPolicy;
import io.rhizome.node.observability.alerts.rules.AlertReceiver;
import io.rhizome.node.observability.diagnosis.DiagnosisFeature;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.v1.ListAlertsResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** Sends the alerts that policy asks for. Does nothing until policy has an Alert or a Receiver. */
public final class AlertsFeature implements Feature, RoundDriver.Rounds {
  private static final Duration ROUND = Duration.ofSeconds(2);

  /** An owner that stays silent for this long counts as one that has delivered nothing. */
  private static final Duration PEER_LIMIT = Duration.ofSeconds(6);

  /** The list of problems waits no longer for an owner's alerts. */
  private static final Duration FIRING_LIMIT = Duration.ofSeconds(2);

  private final ThisNode self;
  private final PolicyStore store;
  private final PeerCalls peers;
  private final NodeRuntime runtime;
  private final MeshReports reports;

  private final ReceiverClient client;
  private final AlertRounds rounds;
  private final RoundDriver driver;
  private final AlertService service;
  private volatile AlertPolicy policy = AlertPolicy.of(PolicySnapshot.EMPTY);
  private volatile List<Problem> failingReceivers = List.of();
  private boolean hasPolicy;

  public AlertsFeature(
      ThisNode self,
      DiagnosisFeature diagnosis,
      MeshReports reports,
      StateDirectory state,
      PolicyStore store,
      PeerCalls peers,
      OutboundHttp outbound,
      NodeSecrets secrets,
      EventSink events,
      NodeRuntime runtime,
      ShutdownSequence shutdown) {
    this.self = self;
    this.store = store;
    this.peers = peers;
    this.runtime = runtime;
    this.reports = reports;

    client = new ReceiverClient(secrets, self.name(), outbound, runtime.wall());
    Executor senders = runtime.blockingPool(shutdown, "rhizome-alert-sender");
    rounds =
        new AlertRounds(
            self.id(),
            state.in("alerts"),
            new AlertRounds.Ports(
                () -> policy,
                diagnosis::sampleProblems,
                reports,
                events,
                this::ask,
                client,
                senders,
                runtime::wallMillis));
    driver = shutdown.add(runtime.rounds("alerts", this));
    ReceiverProbe probe =
        new ReceiverProbe(
            client,
            (name, notice) -> driver.execute(() -> rounds.queue(name, notice)),
            self.name());
    service =
        new AlertService(
            () ->
                AlertSurvey.list(
                    policy,
                    reports.owners(),
                    owner -> ask(owner, GetAlertStateRequest.getDefaultInstance()),
                    runtime.wallMillis()),
            name ->
                CompletableFuture.supplyAsync(
                    () -> probe.send(policy, name, runtime.wallMillis()), senders));
    diagnosis.readAlertsFrom(this::listSoon);
  }

  /** Lists the alerts. An owner that is slow, or behind a link with a price, counts as missing. */
  private CompletableFuture<ListAlertsResponse> listSoon() {
    ReportOwners owners = reports.owners();
    return AlertSurvey.list(
        policy,
        owners,
        owner ->
            owners
                    .node(owner)
                    .filter(node -> owners.isMetered(self.site(), node.site()))
                    .isPresent()
                ? CompletableFuture.failedFuture(new IOException("the link is metered"))
                : runtime.orTimeout(
                    ask(owner, GetAlertStateRequest.getDefaultInstance()), FIRING_LIMIT),
        runtime.wallMillis());
  }

  /** Raises the alerts that select what a pipeline has seen. Thread-safe; does not block. */
  public void onSighting(PipelineSighting seen) {
    rounds.onSighting(seen);
  }

  private CompletableFuture<AlertState> ask(NodeId owner, GetAlertStateRequest request) {
    if (owner.equals(self.id())) {
      return CompletableFuture.completedFuture(rounds.state(request));
    }
    CompletableFuture<AlertState> answer =
        peers.call(
            owner,
            AlertPeerServiceGrpc.getGetAlertStateMethod(),
            request,
            PeerCalls.within(PEER_LIMIT));
    return runtime.orTimeout(answer, PEER_LIMIT);
  }

  @Override
  public void start() {
    var _ = PolicyWatcher.ofKinds(store, AlertPolicy::dependsOn, changed -> readPolicy());
    readPolicy();
  }

  private synchronized void readPolicy() {
    policy = AlertPolicy.of(store.snapshot());
    driver.wake();
  }

  @Override
  public boolean hasWork() {
    return rounds.hasWork() || !failingReceivers.isEmpty();
  }

  @Override
  public long intervalNanos() {
    return ROUND.toNanos();
  }

  @Override
  public void runRound() {
    if (!hasPolicy) {
      // Without its rules, a round would resolve the alerts that fired before a restart.
      if (store.snapshot().version() == 0) {
        return;
      }
      readPolicy();
      hasPolicy = true;
    }
    rounds.runRound();
    List<Problem> failing = new ArrayList<>();
    for (AlertReceiver receiver : policy.receivers()) {
      Optional.ofNullable(rounds.outboxes().get(receiver.name()))
          .flatMap(AlertOutbox::failure)
          .or(() -> missingSecret(receiver))
          .ifPresent(reason ->
              failing.add(
                  ProblemKind.RECEIVER_FAILING.of(
                      receiver.name(),
                      self.site(),
                      "%s cannot send alerts to receiver %s: %s"
                          .formatted(self.name(), receiver.name(), reason),
                      "try it with `rhizome alert test %s --on %s`"
                          .formatted(receiver.name(), self.name()))));
    }
    failingReceivers = List.copyOf(failing);
  }

  /** Finds a missing secret before an alert needs it. Any node of a region may become its owner. */
  private Optional<String> missingSecret(AlertReceiver receiver) {
    ReportOwners owners = reports.owners();
    try {
      if (receiver.regions().isEmpty()
          || receiver.regions().contains(owners.regionOf(self.site()))
          || new AlertOwners(owners).ownsMesh(self.id())) {
        client.checkSecrets(receiver);
      }
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public List<Problem> problems() {
    return Stream.concat(failingReceivers.stream(), rounds.limitProblem().stream()).toList();
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(new AlertPeerService(rounds)));
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(PublicService.of(service, AlertService.PERMISSIONS));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    service.addRoutes(routes);
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    Gauge.builder("rhizome.alert.notices.waiting", () -> sum(AlertOutbox::waiting))
        .description("Notices that wait for their receivers")
        .register(registry);
    countNotices(registry, "sent", outbox -> outbox.sent.sum());
    countNotices(registry, "lost", AlertOutbox::lost);
  }

  private void countNotices(
      PrometheusMeterRegistry registry, String outcome, ToLongFunction<AlertOutbox> count) {
    FunctionCounter.builder("rhizome.alert.notices", this, feature -> feature.sum(count))
        .description("Notices of alerts that left this node's queues")
        .tags("outcome", outcome)
        .register(registry);
  }

  private long sum(ToLongFunction<AlertOutbox> count) {
    return rounds.outboxes().values().stream().mapToLong(count).sum();
  }

  /** Stops the rounds, because a node that leaves would take all others for absent. */
  @Override
  public void drain() {
    driver.close();
  }
}
