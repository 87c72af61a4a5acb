// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.models.loading.SlowedVersions;
import io.rhizome.scheduler.rollout.RolloutView;
import io.rhizome.scheduler.rollout.RolloutView.Host;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Builds the views of rollouts from one snapshot of membership. */
final class RolloutViews {
  private final Member self;
  private final int enrolled;
  private final Set<NodeId> remote;
  private final List<Indexed> living;

  private record Indexed(Member member, Map<String, List<Residency>> copies) {}

  RolloutViews(
      MembershipView members, int enrolled, Set<String> models, Predicate<NodeId> isRemote) {
    remote = members.members().keySet().stream().filter(isRemote).collect(Collectors.toSet());
    this.self = members.member(members.self()).orElseThrow();
    this.enrolled = enrolled;
    living =
        members.members().values().stream()
            .filter(member -> member.status().usable() || member.id().equals(members.self()))
            .map(member ->
                new Indexed(
                    member,
                    member.state().models().stream()
                        .filter(held -> models.contains(held.model()))
                        .collect(Collectors.groupingBy(Residency::model))))
            .toList();
  }

  /** A drain leaves a pinned copy on its node, and a retirement does not. */
  RolloutView of(String model, Set<Long> retained, boolean pinned) {
    List<Host> hosts =
        living.stream()
            .map(node -> host(node.member(), node.copies().getOrDefault(model, List.of())))
            .toList();
    return new RolloutView(
        hosts.stream().filter(host -> host.id().equals(self.id())).findFirst().orElseThrow(),
        hosts,
        enrolled,
        retained,
        remote::contains,
        pinned ? NodeAdvertisement.isRetiring(self) : NodeAdvertisement.isDrained(self));
  }

  private static Host host(Member member, List<Residency> copies) {
    Map<String, String> labels = member.state().labels();
    return new Host(
        member.id(),
        Objects.requireNonNullElseGet(labels.get("name"), member.id()::shortName),
        labels.getOrDefault("site", ""),
        versions(copies, held -> held.state().isServed()),
        versions(copies, held -> true),
        versions(copies, held -> SlowedVersions.contains(labels, held)),
        versions(copies, held -> held.state() == Residency.State.EVICTED));
  }

  private static Set<Long> versions(List<Residency> copies, Predicate<Residency> wanted) {
    return copies.stream().filter(wanted).map(Residency::version).collect(Collectors.toSet());
  }
}
