// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.policy.access.TestPolicy;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.placement.PlacementView;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.scheduler.routers.Routers;
import java.time.LocalTime;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Two nodes that advertise version 1 of the model {@code m}, as the first one sees them. */
final class PlacedPair implements PlacementView {
  static final NodeId SELF = NodeId.ofPublicKey(new byte[] {1});
  static final NodeId PEER = NodeId.ofPublicKey(new byte[] {2});

  private final TestPolicy policy = new TestPolicy(0);
  private final PolicyRouting routing =
      PolicyRouting.watching(policy.store(), new Routers(List.of()), () -> LocalTime.NOON);
  final LivePlacementPolicy rules =
      new LivePlacementPolicy(policy.store(), routing, this, model -> Optional.empty());
  volatile Member.Status peerStatus = Member.Status.ALIVE;

  PlacedPair() {
    rules.watch(() -> {});
  }

  /** Stores the only Placement. */
  void place(String spec) {
    policy.put("Placement", "p", spec);
  }

  @Override
  public MembershipView membership() {
    Endpoint address = new Endpoint("node", 7700);
    Residency held = new Residency("m", 1, "ab".repeat(32), Residency.State.READY);
    NodeState state = new NodeState(address, address, new TreeMap<>(), List.of(held));
    SortedMap<NodeId, Member> members = new TreeMap<>();
    members.put(SELF, new Member(SELF, Member.Status.ALIVE, 1, state, -1));
    members.put(PEER, new Member(PEER, peerStatus, 1, state, -1));
    return new MembershipView(SELF, 1, members);
  }

  List<KnownMember> members() {
    return membership().members().values().stream()
        .map(member ->
            new KnownMember(
                member.id(), member.status().usable(), 0, new TreeMap<>(), member.state().models()))
        .toList();
  }

  @Override
  public Place place(Member member) {
    return routing.place(member, member);
  }

  @Override
  public boolean hasFiles(Residency advertised) {
    return true;
  }

  @Override
  public SiteFacts site(String name) {
    throw new AssertionError("these tests need no sites");
  }

  @Override
  public long rttNanos(NodeId one, NodeId other) {
    return 0;
  }
}
