// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.entries;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.Relaying;
import io.rhizome.v1.EntryNode;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class EntrySelectionTest {
  private final SortedMap<NodeId, Member> members = new TreeMap<>();
  private final NodeId self = add("site-0", Member.Status.ALIVE, 0);

  private NodeId add(String site, Member.Status status, long rttNanos) {
    NodeId id = NodeId.ofPublicKey(new byte[] {(byte) members.size()});
    Endpoint address = new Endpoint("host-" + members.size(), 8001);
    NodeState state =
        new NodeState(address, address, new TreeMap<>(Map.of("site", site)), List.of());
    members.put(id, new Member(id, status, 1, state, rttNanos));
    return id;
  }

  private List<String> listedSites() {
    return EntrySelection.of(new MembershipView(self, 1, members), member -> true).stream()
        .map(EntryNode::getSite)
        .toList();
  }

  @Test
  void listsAFarNodeThatClientsCanReachBeforeNearOnesBehindNats() {
    NodeId reachable = add("cloud", Member.Status.ALIVE, 1_000);
    for (int node = 0; node < 40; node++) {
      NodeId id = add(node < 20 ? "cloud" : "shop-" + node, Member.Status.ALIVE, 1);
      Relaying behindNat = new Relaying(List.of(reachable));
      members.computeIfPresent(
          id,
          (same, was) ->
              new Member(
                  id, was.status(), 1, was.state(), 1, Reachability.DIRECT, null, behindNat));
    }

    assertThat(EntrySelection.of(new MembershipView(self, 1, members), member -> true))
        .hasSize(EntrySelection.MAX_ENTRIES)
        .extracting(entry -> NodeId.of(entry.getId().toByteArray()))
        .contains(self, reachable);
  }

  @Test
  void listsOneNodeOfEachOfTheNearestSites() {
    for (int node = 0; node < 100; node++) {
      add("site-" + node / 5, Member.Status.ALIVE, node / 5);
    }

    assertThat(listedSites())
        .hasSize(EntrySelection.MAX_ENTRIES)
        .doesNotHaveDuplicates()
        .contains("site-0", "site-15");
  }

  @Test
  void listsAFewNodesOfALargeSite() {
    for (int node = 0; node < 30; node++) {
      add("site-0", Member.Status.ALIVE, 1);
    }

    assertThat(listedSites()).hasSize(EntrySelection.MAX_PER_SITE);
  }

  @Test
  void listsASiteThatIsCutOffBecauseTheClientMayReachIt() {
    add("cut", Member.Status.DEAD, -1);
    add("gone", Member.Status.LEFT, -1);

    assertThat(listedSites()).containsExactlyInAnyOrder("site-0", "cut");
  }
}
