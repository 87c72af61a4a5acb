// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.gossip.MembershipView;
import io.rhizome.node.models.decisions.NameVersions;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.placement.PlacementRule;
import io.rhizome.v1.PushModelResponse;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Finds what will not work as a push to this node intends. Thread-safe; does not block. */
public final class PushWarnings {
  private final LivePlacementPolicy policy;
  private final Supplier<MembershipView> membership;
  private final Function<String, Holders> holders;

  PushWarnings(
      LivePlacementPolicy policy,
      Supplier<MembershipView> membership,
      Function<String, Holders> holders) {
    this.policy = policy;
    this.membership = membership;
    this.holders = holders;
  }

  /** Returns the answer to an accepted push with its warnings. */
  public PushModelResponse addTo(PushModelResponse pushed) {
    String model = pushed.getName();
    PushModelResponse.Builder answer = pushed.toBuilder();
    MembershipView members = membership.get();
    Optional<PlacementRule> rule = policy.ruleOfDocuments(model);
    if (policy.obstacleToLoad(model, false).isPresent()) {
      answer.addWarnings(
          ("a Route's residency zones, tiers or security level, or its rights, exclude this node, so this copy of %s answers no request; "
                  + "delete it with `rhizome model unload` and `rm` once an allowed node has the model")
              .formatted(model));
    } else if (rule.flatMap(
            placed ->
                members.member(members.self()).map(self -> policy.obstacleToCount(placed, self)))
        .isPresent()) {
      answer.addWarnings(
          "the Placement of %s does not select this node, so this copy does not count; keep it as a source for downloads, or free its room with `rhizome model unpin %s`"
              .formatted(model, model));
    }
    Holders held = holders.apply(model);
    if (rule.isEmpty()
        && policy.isKnown()
        && held.all(pushed.getVersion()).stream().allMatch(members.self()::equals)) {
      answer.addSingleCopyWarnings(
          "this version has one copy, and is lost with its node; keep a standby of every model with: `rhizome placement default`");
    }
    whyUnused(pushed, rule.orElse(null)).ifPresent(answer::addSingleCopyWarnings);
    return answer.build();
  }

  /** The reason why requests that name no version do not reach the pushed one. */
  private Optional<String> whyUnused(PushModelResponse pushed, @Nullable PlacementRule rule) {
    long version = pushed.getVersion();
    PlacementRule.Versions placed = rule == null ? PlacementRule.Versions.CURRENT : rule.versions();
    PlacementRule.RolloutVersions rollout = placed.rollout();
    if (rollout != null && (rollout.stable() == version || rollout.other() == version)) {
      return Optional.empty();
    }
    String remedy =
        "move them with a rollout: `rhizome rollout start %s --to %d`"
            .formatted(pushed.getName(), version);
    if (placed.groups().stream().noneMatch(group -> group.isEmpty() || group.contains(version))) {
      return Optional.of(
          rollout == null
              ? "a Model document sends the requests to other versions; add version %d to its traffic"
                  .formatted(version)
              : "a Rollout keeps the requests on version %d; %s"
                  .formatted(rollout.stable(), remedy));
    }
    NameVersions versions = policy.versions();
    String model = pushed.getName();
    if (versions.waiting(model) != version) {
      return Optional.empty();
    }
    return Optional.of(
        (rule != null && rule.protects()
                ? "version %d has %d copies, and keeps the requests if two of them were pushed or loaded by hand; then %s"
                : "version %d has %d copies, so it keeps the requests; %s")
            .formatted(versions.decided(model), versions.replacedCopies(model), remedy));
  }
}
