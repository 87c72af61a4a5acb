// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.Relaying;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Members and views for the tests of relays. */
public final class RelayViews {
  /** Long, because time-outs grow with it, and none should pass on a busy machine. */
  private static final long RTT_NANOS = 5_000_000_000L;

  private RelayViews() {}

  public static NodeId id(int number) {
    return NodeId.ofPublicKey(new byte[] {(byte) number});
  }

  /** A member that has answered directly, and can only dial out if it has relays. */
  public static Member member(NodeId id, String site, Endpoint address, NodeId... relays) {
    NodeState state =
        new NodeState(address, address, new TreeMap<>(Map.of("site", site)), List.of());
    return new Member(
        id,
        Member.Status.ALIVE,
        1L << 32,
        state,
        RTT_NANOS,
        Reachability.DIRECT,
        null,
        new Relaying(List.of(relays)));
  }

  public static Member member(int number, String site, NodeId... relays) {
    return member(id(number), site, new Endpoint("host" + number, 7700), relays);
  }

  public static Member with(Member member, Member.Status status, Reachability path) {
    return new Member(
        member.id(),
        status,
        member.incarnation(),
        member.state(),
        member.rttNanos(),
        path,
        null,
        member.relaying());
  }

  public static Member via(Member member, NodeId relay) {
    return with(member, Member.Status.ALIVE, new Reachability.Via(relay));
  }

  /** The view of the first member. */
  public static MembershipView view(Member... members) {
    SortedMap<NodeId, Member> all = new TreeMap<>();
    for (Member member : members) {
      all.put(member.id(), member);
    }
    return new MembershipView(members[0].id(), 1, all);
  }
}
