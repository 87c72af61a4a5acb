// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.models.MissingModels;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.NamedModels;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.placement.Obstacle;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.placement.PlacementRule.RolloutVersions;
import io.rhizome.store.Manifest;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Loads and unloads models on this node, as the Placement documents of policy ask. */
public final class PlacementFeature implements Feature {
  private static final Duration REPEAT_PERIOD = Duration.ofSeconds(2);

  private final ThisNode self;
  private final Models models;
  private final PolicyEnrolledMembers enrolled;
  private final EventSink events;
  private final NodeRuntime runtime;
  private final ShutdownSequence shutdown;
  private final Executor blocking;
  private final LivePlacementPolicy rules;
  private final LocalReplicas replicas;
  private final PlacementDriver driver;
  private final PlacementService service;
  private final CopyWithdrawal withdrawal;
  private final MissedWithdrawals missed;
  private final CopyCounts counts;
  private final PushWarnings pushWarnings;
  private final JobCopies jobCopies;
  private volatile Function<String, Optional<RolloutVersions>> versions = model -> Optional.empty();

  private volatile Runnable onRulesChange = () -> {};

  public PlacementFeature(
      ThisNode self,
      PlacementFacts facts,
      Models models,
      ModelNames names,
      MissingModels missing,
      LocalRequests requests,
      StateDirectory state,
      NodeAdvertisement advertisement,
      Membership membership,
      KnownMembers members,
      PolicyEnrolledMembers enrolled,
      PeerCalls calls,
      PolicyStore policy,
      PolicyRouting routing,
      EventSink events,
      NodeRuntime runtime,
      ShutdownSequence shutdown,
      Executor blocking)
      throws IOException {
    this.self = self;
    this.models = models;
    this.enrolled = enrolled;
    this.events = events;
    this.runtime = runtime;
    this.shutdown = shutdown;
    this.blocking = blocking;

    rules = new LivePlacementPolicy(policy, routing, facts, model -> versions.apply(model));
    rules.followNames(names::versions);
    CopyMarks marks = new CopyMarks(state, runtime::nanos);
    PlacementPeers peers = new PlacementPeers(calls, runtime::nanos);
    Function<String, Holders> holders = requests::holders;
    missed = new MissedWithdrawals(state, members::all);
    withdrawal = new CopyWithdrawal(models, rules, marks, missed, membership, peers, blocking);
    counts = new CopyCounts(rules, membership, members.far(), holders);
    pushWarnings = new PushWarnings(rules, membership, holders);
    replicas = new LocalReplicas(models, requests, facts, rules, marks, state, runtime::nanos);
    driver =
        shutdown.add(new PlacementDriver(facts, rules, replicas, peers, counts, events, runtime));
    membership.onChange(view -> driver.onMembershipChange());
    jobCopies = new JobCopies(facts, rules, driver, replicas.meter);
    service =
        new PlacementService(
            new PlacementControl(driver, rules, replicas, facts, advertisement),
            new NamedModels(models, names, missing));
    models.setLoadRules(rules::loadRules);
    models.setByHand(withdrawal.byHand(members.far()::findAll));
    OldVersions old = new OldVersions(models, rules, policy, membership, holders);
    models.room().setPolicy(old::expendable, old::isHeldElsewhere, this::recordDeletion);
    rules.watch(() -> {
      requests.setFailover(rules);
      onRulesChange.run();
      driver.onPolicyChange();
    });
    enrolled.onChange(now -> rules.onLimits(now.limitsRequests()));
    rules.onLimits(enrolled.current().limitsRequests());
  }

  private void recordDeletion(Manifest deleted) {

    events.record(
        "model-deleted",
        deleted.name(),
        self.site(),
        "The old version %d of %s was deleted from %s."
            .formatted(deleted.version(), deleted.name(), self.name()));
  }

  /** Finds the versions that an operator's unload on this node would take off other nodes too. */
  public CompletableFuture<List<Long>> findWithdrawnByUnload(String model, long version) {
    return withdrawal.previewUnload(model, version);
  }

  public JobCopies jobCopies() {
    return jobCopies;
  }

  public PushWarnings pushWarnings() {
    return pushWarnings;
  }

  /** Returns the rule of the enforced Placements that name a model without a wildcard. */
  public Optional<PlacementRule> ruleThatNames(String model) {
    return rules.ruleThatNames(model);
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    counts.bindTo(registry);
  }

  @Override
  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>(counts.problems());
    missed.limitProblem().ifPresent(problems::add);
    rules.ruleProblem().ifPresent(problems::add);
    models.room().problem().ifPresent(problems::add);
    return problems;
  }

  /** Sets the source of the two versions between which a model is moving. Call it before start. */
  public void followVersions(Function<String, Optional<RolloutVersions>> source) {
    versions = source;
  }

  /** True if the evicted copies of a model only take over when the others fail. */
  public boolean hasStandbys(String model) {
    return rules.hasStandbys(model);
  }

  /** Sets the listener for changes of the rules. It must not block. */
  public void onRulesChange(Runnable listener) {
    onRulesChange = listener;
  }

  /** Plans again, because a name may stand for another version. */
  public void onVersionsChange() {
    driver.onPolicyChange();
  }

  /** Returns the reason why this node must not load a model, if there is one. */
  public Optional<Obstacle> obstacleToLoad(String model) {
    return replicas.obstacleToLoad(model);
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(new PlacementPeerService(driver, withdrawal, enrolled)));
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(PublicService.of(service, PlacementService.PERMISSIONS).blockingOn(blocking));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    PlacementEndpoints.add(routes, service);
  }

  @Override
  public void start() {
    driver.start();
    shutdown.add(runtime.every(REPEAT_PERIOD, withdrawal::repeatMissed));
  }

  @Override
  public void drain() {
    driver.close();
  }

  /** Returns the models that have the problem {@code model-short}. Does not block. */
  public Set<String> shortModels() {
    return counts.problems().stream().map(Problem::subject).collect(Collectors.toSet());
  }
}
