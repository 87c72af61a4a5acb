// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.models.decisions.NameVersions;
import io.rhizome.node.models.store.LoadRules;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.routing.Routing;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.placement.Obstacle;
import io.rhizome.scheduler.placement.PlacementNode;
import io.rhizome.scheduler.placement.PlacementPolicy;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.scheduler.placement.PlacementRule.RolloutVersions;
import io.rhizome.scheduler.placement.PlacementView;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The placement policy of this node, kept current with the policy store. Thread-safe. */
public final class LivePlacementPolicy implements PlacementPolicy, Failover {
  private static final Logger log = LoggerFactory.getLogger(LivePlacementPolicy.class);
  private static final Set<String> KINDS =
      Set.of(
          Kind.PLACEMENT.text(),
          Kind.MODEL.text(),
          Kind.ROUTE.text(),
          Kind.SITE.text(),
          Kind.ROLLOUT.text());

  private final PolicyStore store;
  private final Routing routing;
  private final PlacementView view;
  private final Function<String, Optional<RolloutVersions>> rollouts;
  private volatile PlacementDocuments enforced;
  private volatile boolean hasDocuments;
  private volatile Runnable onChange = () -> {};
  private volatile Supplier<NameVersions> names = NameVersions::none;
  private boolean limitsRequests;

  /**
   * Creates a policy that is empty until {@link #watch} is called.
   *
   * @param rollouts gives the versions of a model's rollout
   */
  public LivePlacementPolicy(
      PolicyStore store,
      Routing routing,
      PlacementView view,
      Function<String, Optional<RolloutVersions>> rollouts) {
    this.store = store;
    this.routing = routing;
    this.view = view;
    this.rollouts = rollouts;
    enforced = PlacementDocuments.read(PolicySnapshot.EMPTY, Map.of(), routing::rules);
  }

  NameVersions versions() {
    return names.get();
  }

  /** Sets the source of the versions that names stand for. */
  void followNames(Supplier<NameVersions> source) {
    names = source;
  }

  /** Follows the store. Routing must watch it already, so that its rules are updated first. */
  public void watch(Runnable onChange) {
    this.onChange = onChange;
    var _ = PolicyWatcher.ofKinds(store, KINDS::contains, this::read);
  }

  private void read(PolicySnapshot snapshot) {
    PlacementDocuments documents = PlacementDocuments.read(snapshot, Map.of(), routing::rules);
    documents.problems().forEach(log::warn);
    synchronized (this) {
      enforced = documents.enforced();
    }
    hasDocuments = !documents.all().isEmpty();
    onChange.run();
  }

  /** Takes whether any node has limited rights. The cached rules ask for rights only then. */
  void onLimits(boolean any) {
    synchronized (this) {
      if (any == limitsRequests) {
        return;
      }
      limitsRequests = any;
      enforced = enforced.enforced();
    }
    onChange.run();
  }

  /** False until this node has the mesh's policy, as in the first seconds of a new mesh. */
  boolean isKnown() {
    return store.snapshot().version() > 0;
  }

  Optional<Problem> ruleProblem() {
    return enforced.ruleProblem();
  }

  boolean hasDocuments() {
    return hasDocuments;
  }

  /** True if rules may change without a new document, as a rollout advances. */
  boolean hasRollouts() {
    return !store.snapshot().list(Kind.ROLLOUT.text()).isEmpty();
  }

  boolean isEnforcing() {
    return !enforced.all().isEmpty();
  }

  /** Returns the rule of the enforced documents that name a model without a wildcard. */
  Optional<PlacementRule> ruleThatNames(String model) {
    PlacementDocuments documents = enforced;
    return documents.applyingTo(model).stream()
            .anyMatch(document -> !document.protects() && !document.spec().model().contains("*"))
        ? documents.rule(model)
        : Optional.empty();
  }

  boolean isCached(String model) {
    return enforced.isCached(model);
  }

  OptionalInt keptVersions(String model) {
    return enforced.keptVersions(model);
  }

  @Override
  public boolean hasStandbys(String model) {
    return enforced.rule(model).filter(PlacementRule::protects).isPresent();
  }

  @Override
  public boolean mayStandIn(String model, Member holder) {
    return enforced
        .rule(model)
        .filter(rule -> !rule.protects() && rule.minimum() > 0)
        .filter(rule -> obstacleToCount(rule, holder) == null)
        .isPresent();
  }

  /** The reason why a member's copy does not count for a rule; null if it does. */
  @Nullable Obstacle obstacleToCount(PlacementRule rule, Member member) {
    Place place = view.place(member);
    return rule.obstacleToCount(PlacementNode.labels(member.state().labels(), place), place);
  }

  /** The labels of a member that selectors see. */
  Map<String, String> labels(Member member) {
    return PlacementNode.labels(member.state().labels(), view.place(member));
  }

  /** All documents, as if these drafts had been applied. */
  PlacementDocuments withDrafts(Map<String, String> drafts) {
    return PlacementDocuments.read(store.snapshot(), drafts, routing::rules);
  }

  @Override
  public Optional<PlacementRule> rule(String model) {
    return rule(enforced, model);
  }

  Optional<PlacementRule> rule(PlacementDocuments documents, String model) {
    return ruleOfDocuments(documents, model).map(rule -> withDecidedVersions(model, rule));
  }

  /**
   * Replaces each choice among versions by the one that the name has, in the mesh and at this site.
   */
  private PlacementRule withDecidedVersions(String model, PlacementRule rule) {
    NameVersions versions = names.get();
    long decided = versions.decided(model);
    long waiting = versions.waiting(model);
    if (decided == 0) {
      return rule;
    }
    Set<List<Long>> groups = new LinkedHashSet<>();
    for (List<Long> group : rule.versions().groups()) {
      for (long version : List.of(decided, versions.used(model))) {
        if (version != 0) {
          groups.add(List.of(group.isEmpty() ? version : versions.among(model, version, group)));
        }
      }
      // A push replaces the copies that placement made of the version before it.
      if (rule.protects()
          && waiting != 0
          && (group.isEmpty() || group.containsAll(List.of(decided, waiting)))) {
        groups.add(List.of(decided, waiting));
      }
    }
    return rule.withGroups(List.copyOf(groups));
  }

  /** Like {@link #rule(String)}, with all versions that policy lets a name choose among. */
  Optional<PlacementRule> ruleOfDocuments(String model) {
    return ruleOfDocuments(enforced, model);
  }

  private Optional<PlacementRule> ruleOfDocuments(PlacementDocuments documents, String model) {
    return documents.rule(model).map(rule -> rollouts.apply(model).map(rule::under).orElse(rule));
  }

  Optional<Obstacle> obstacleToLoad(String model, boolean draining) {
    MembershipView members = view.membership();
    Place place = view.place(members.member(members.self()).orElseThrow());
    return enforced.obstacleToLoad(model, place, draining);
  }

  /** The rules for loading a model on this node. */
  public LoadRules loadRules(String model) {
    if (!isEnforcing()) {
      return LoadRules.NONE;
    }
    MembershipView members = view.membership();
    return members
        .member(members.self())
        .map(self ->
            enforced.loadRules(
                model, PlacementNode.labels(self.state().labels(), view.place(self))))
        .orElse(LoadRules.NONE);
  }
}
