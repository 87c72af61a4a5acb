// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.models.names.NamedModels;
import io.rhizome.node.policy.sites.SitesFeature;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.placement.Obstacle;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.placement.PlacementRule.RolloutVersions;
import io.rhizome.store.Manifest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Loads and unloads models on this node, as the Placement documents of policy ask. */
public final class PlacementFeature implements Feature {
  private static final Duration REPEAT_PERIOD = Duration.ofSeconds(2);

  private final PlacementContext node;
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

  public PlacementFeature(PlacementContext node, SitesFeature sites) throws IOException {
    this.node = node;
    PlacementFacts facts =
        new PlacementFacts(
            node.membership(),
            node.policy(),
            node.routing(),
            node.models(),
            node.executor(),
            sites.accounts(),
            sites.inventory(),
            node.links(),
            node.workers());
    rules =
        new LivePlacementPolicy(
            node.policy(), node.routing(), facts, model -> versions.apply(model));
    rules.followNames(node.names()::versions);
    CopyMarks marks = new CopyMarks(node.state(), node.runtime()::nanos);
    PlacementPeers peers = new PlacementPeers(node.peers(), node.runtime()::nanos);
    Function<String, Holders> holders = node.requests()::holders;
    missed = new MissedWithdrawals(node.state(), node.members()::all);
    withdrawal =
        new CopyWithdrawal(
            node.models(), rules, marks, missed, node.membership(), peers, node.blocking());
    counts = new CopyCounts(rules, node.membership(), node.members().far(), holders);
    pushWarnings = new PushWarnings(rules, node.membership(), holders);
    replicas =
        new LocalReplicas(
            node.models(),
            node.requests(),
            facts,
            rules,
            marks,
            node.state(),
            node.runtime()::nanos);
    driver =
        node.shutdown()
            .add(
                new PlacementDriver(
                    facts, rules, replicas, peers, counts, node.events(), node.runtime()));
    node.membership().onChange(view -> driver.onMembershipChange());
    jobCopies = new JobCopies(facts, rules, driver, replicas.meter);
    service =
        new PlacementService(
            new PlacementControl(driver, rules, replicas, facts, node.advertisement()),
            new NamedModels(node.models(), node.names(), node.manifests().missing()));
    node.models().setLoadRules(rules::loadRules);
    node.models().setByHand(withdrawal.byHand(node.members().far()::findAll));
    OldVersions old =
        new OldVersions(node.models(), rules, node.policy(), node.membership(), holders);
    node.models().room().setPolicy(old::expendable, old::isHeldElsewhere, this::recordDeletion);
    rules.watch(
        () -> {
          node.requests().setFailover(rules);
          onRulesChange.run();
          driver.onPolicyChange();
        });
    node.enrolled().onChange(now -> rules.onLimits(now.limitsRequests()));
    rules.onLimits(node.enrolled().current().limitsRequests());
  }

  private void recordDeletion(Manifest deleted) {
    Map<String, String> labels = node.advertisement().labels();
    node.events()
        .record(
            "model-deleted",
            deleted.name(),
            labels.getOrDefault("site", ""),
            "The old version %d of %s was deleted from %s."
                .formatted(
                    deleted.version(),
                    deleted.name(),
                    labels.getOrDefault("name", node.id().shortName())));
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
    node.models().room().problem().ifPresent(problems::add);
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
    return List.of(PeerService.of(new PlacementPeerService(driver, withdrawal, node.enrolled())));
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(
        PublicService.of(service, PlacementService.PERMISSIONS).blockingOn(node.blocking()));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    PlacementEndpoints.add(routes, service);
  }

  @Override
  public void start() {
    driver.start();
    node.every(REPEAT_PERIOD, withdrawal::repeatMissed);
  }

  @Override
  public void drain() {
    driver.close();
  }
}
