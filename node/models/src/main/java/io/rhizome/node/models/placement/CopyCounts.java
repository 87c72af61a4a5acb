// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.text.Names;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.placement.PlacementRule;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * Compares the copies that nodes advertise with those that policy wants, for gauges and problems.
 * Every node counts for itself, so any of them can tell. A leaf does not know the copies of other
 * leaves, so it reports only the quotas of the sites that it follows. Only the placement thread
 * updates it.
 */
final class CopyCounts {
  /** The most models that get gauges. Models that are short of copies come first. */
  private static final int MAX_GAUGES = 1_000;

  /** The rounds between two counts. */
  private static final int COUNT_ROUNDS = 5;

  /** The counts in a row that a model must be short in, so that a quick move raises no problem. */
  private static final int PATIENCE = 3;

  private static final int MAX_NAMED_SITES = 5;

  private final LivePlacementPolicy policy;
  private final Supplier<MembershipView> membership;
  private final FarMembers far;
  private final Function<String, Holders> holders;
  private Map<String, Integer> shortFor = Map.of();
  private long round;
  private volatile List<Problem> problems = List.of();
  private Map<MultiGauge, ToIntFunction<Count>> gauges = Map.of();
  private volatile Map<String, Count> shown = Map.of();

  /**
   * The copies of a model's current version that policy allows.
   *
   * @param standby the copies that are served from disk
   * @param lacksStandby true if the model is protected, has one copy, and another node could help
   * @param shortSites the sites that lack copies of a per-site quota
   */
  private record Count(
      String model,
      int ready,
      int wanted,
      int standby,
      boolean lacksStandby,
      List<String> shortSites) {
    boolean isShort() {
      return ready < wanted || lacksStandby || !shortSites.isEmpty();
    }

    Problem problem(List<String> awayHolders) {
      String summary =
          lacksStandby
              ? "model %s has no standby, so it is lost with its node".formatted(model)
              : "model %s has %d of %d copies".formatted(model, ready, wanted);
      if (!shortSites.isEmpty()) {
        summary =
            "model %s lacks copies at %s".formatted(model, Names.some(shortSites, MAX_NAMED_SITES));
      }
      String start =
          awayHolders.isEmpty()
              ? ""
              : "start %s, which had a copy, or "
                  .formatted(Names.some(awayHolders, MAX_NAMED_SITES));
      return ProblemKind.MODEL_SHORT.of(
          model, "", summary, start + "see `rhizome placement status`");
    }
  }

  CopyCounts(
      LivePlacementPolicy policy,
      Supplier<MembershipView> membership,
      FarMembers far,
      Function<String, Holders> holders) {
    this.policy = policy;
    this.membership = membership;
    this.far = far;
    this.holders = holders;
  }

  /** Registers the gauges with the last counts, because the first scrape follows at once. */
  synchronized void bindTo(MeterRegistry registry) {
    gauges =
        Map.of(
            gauge(registry, "ready", "Loaded copies of a placed model that policy allows"),
                Count::ready,
            gauge(registry, "wanted", "Loaded copies of a placed model that policy asks for"),
                Count::wanted,
            gauge(registry, "standby", "Copies of a placed model that load for the next request"),
                Count::standby);
    updateGauges();
  }

  private static MultiGauge gauge(MeterRegistry registry, String name, String help) {
    return MultiGauge.builder("rhizome.model.copies." + name).description(help).register(registry);
  }

  List<Problem> problems() {
    return problems;
  }

  void onRound() {
    if (round++ % COUNT_ROUNDS == 0) {
      MembershipView members = membership.get();
      publish(
          members
              .models()
              .filter(held -> !EngineResidency.isEngineModel(held))
              .map(Residency::model)
              .distinct()
              .flatMap(
                  model -> policy.rule(model).flatMap(rule -> count(model, rule, members)).stream())
              .toList());
    }
  }

  /** True unless a shortage is about to become a problem. */
  synchronized boolean canSleep() {
    return shortFor.values().stream().allMatch(counts -> counts >= PATIENCE);
  }

  /** Lets the next round count. */
  void onSlept() {
    round = 0;
  }

  /** Drops all counts, once policy has no Placement. */
  void clear() {
    publish(List.of());
  }

  /** Counts the version that is worst off among those that the rule places. */
  private Optional<Count> count(String model, PlacementRule rule, MembershipView members) {
    Holders held = holders.apply(model);
    return rule.versions().groups().stream()
        .flatMap(group ->
            held.available(group.isEmpty() ? held.versions() : Set.copyOf(group)).stream().limit(1))
        .filter(version -> !rule.protects() || held.serving().containsKey(version))
        .map(version -> {
          int ready = allowed(rule, members, held.byVersion().getOrDefault(version, List.of()));
          int served = allowed(rule, members, held.serving().getOrDefault(version, List.of()));
          if (rule.hasSiteQuotas()) {
            SiteCopies sites =
                SiteCopies.of(
                    rule,
                    allowedNodes(rule, members),
                    Set.copyOf(held.byVersion().getOrDefault(version, List.of())));
            return new Count(
                model, ready, sites.wanted(), served - ready, false, sites.shortSites());
          }
          boolean lacksStandby = rule.protects() && served < 2 && hasTwoNodes(rule, members);
          // A protected copy that was evicted for memory is not missing.
          int wanted =
              Math.max(rule.minimum(), rule.protects() && (ready > 0 || served == 0) ? 1 : 0);
          return new Count(
              model, ready, wanted, served - ready, lacksStandby && ready >= wanted, List.of());
        })
        .min(
            Comparator.comparing((Count count) -> !count.isShort()).thenComparingInt(Count::ready));
  }

  private List<String> awayHolders(String model) {
    return membership.get().members().values().stream()
        .filter(member -> !member.status().usable())
        .filter(
            member -> member.state().models().stream().anyMatch(held -> held.model().equals(model)))
        .map(member -> member.state().labels().getOrDefault("name", member.id().shortName()))
        .sorted()
        .toList();
  }

  private int allowed(PlacementRule rule, MembershipView members, List<NodeId> nodes) {
    return (int)
        nodes.stream()
            .flatMap(id -> members.member(id).stream())
            .filter(member -> policy.obstacleToCount(rule, member) == null)
            .count();
  }

  private Map<NodeId, Map<String, String>> allowedNodes(
      PlacementRule rule, MembershipView members) {
    return members.members().values().stream()
        .filter(member -> member.status().usable() && policy.obstacleToCount(rule, member) == null)
        .filter(member -> !far.isUnfollowed(member.id()))
        .filter(member ->
            Collections.disjoint(policy.labels(member).keySet(), Set.of("paused", "drained")))
        .collect(Collectors.toMap(Member::id, policy::labels));
  }

  private boolean hasTwoNodes(PlacementRule rule, MembershipView members) {
    return members.members().values().stream()
        .filter(member -> member.status().usable() && policy.obstacleToCount(rule, member) == null)
        .skip(1)
        .findAny()
        .isPresent();
  }

  private synchronized void publish(List<Count> counts) {
    Map<String, Integer> before = shortFor;
    shortFor =
        counts.stream()
            .filter(count -> far.mayExist() ? !count.shortSites().isEmpty() : count.isShort())
            .collect(
                Collectors.toMap(Count::model, count -> before.getOrDefault(count.model(), 0) + 1));
    problems =
        counts.stream()
            .filter(count -> shortFor.getOrDefault(count.model(), 0) >= PATIENCE)
            .map(count -> count.problem(awayHolders(count.model())))
            .toList();
    shown =
        counts.stream()
            .sorted(
                Comparator.comparing((Count count) -> !count.isShort()).thenComparing(Count::model))
            .limit(MAX_GAUGES)
            .collect(Collectors.toMap(Count::model, count -> count));
    updateGauges();
  }

  /** Rows are never replaced, because a scrape meanwhile could find one twice, and fail. */
  private void updateGauges() {
    gauges.forEach((gauge, value) ->
        gauge.register(
            shown.keySet().stream()
                .<MultiGauge.Row<?>>map(
                    model -> MultiGauge.Row.of(Tags.of("model", model), () -> read(model, value)))
                .toList()));
  }

  private int read(String model, ToIntFunction<Count> value) {
    Count count = shown.get(model);
    return count == null ? 0 : value.applyAsInt(count);
  }
}
