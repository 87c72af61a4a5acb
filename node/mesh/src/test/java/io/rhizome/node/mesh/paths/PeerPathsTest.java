// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import static io.rhizome.node.mesh.transport.RelayViews.id;
import static io.rhizome.node.mesh.transport.RelayViews.member;
import static io.rhizome.node.mesh.transport.RelayViews.via;
import static io.rhizome.node.mesh.transport.RelayViews.view;
import static io.rhizome.node.mesh.transport.RelayViews.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import java.util.List;
import org.junit.jupiter.api.Test;

class PeerPathsTest {
  private final Member one = member(1, "a");
  private final Member two = member(2, "b");
  private final Member hidden = member(3, "c", id(1), id(2));
  private final Member elsewhere = member(4, "d", id(1), id(2));

  private List<NodeId> hops(Member self, Member peer) {
    return hops(view(self, one, two, peer), peer);
  }

  private static List<NodeId> hops(MembershipView view, Member peer) {
    return PathTable.withoutEvidence().ranking(0, view, peer).forCalls().stream()
        .map(PeerPath::firstHop)
        .toList();
  }

  @Test
  void takesTheFastestRelayFirstAndNeverAnotherSitesPrivateAddress() {
    assertThat(hops(elsewhere, via(hidden, id(2)))).containsExactly(id(2), id(1));
    assertThat(hops(elsewhere, hidden)).containsExactly(id(1), id(2));
  }

  @Test
  void aRelayUsesItselfFirst() {
    assertThat(hops(two, hidden)).containsExactly(id(2), id(1));
  }

  @Test
  void nodesOfOneSiteConnectDirectly() {
    Member neighbour = member(4, "c", id(1));
    assertThat(hops(neighbour, hidden)).startsWith(id(3));
    assertThat(PeerPaths.relays(view(neighbour, one, two, hidden), hidden)).isEmpty();
    assertThat(hops(neighbour, via(hidden, id(1)))).containsExactly(id(1), id(2));
  }

  @Test
  void withoutSitesOnlyADirectAnswerShowsANeighbour() {
    Member peer = member(3, "", id(1));
    assertThat(hops(member(4, "", id(1)), peer)).startsWith(id(3));
    assertThat(hops(member(4, "", id(1)), via(peer, id(1)))).containsExactly(id(1));
  }

  @Test
  void skipsADeadRelayAndTriesASilentOneLast() {
    Member silent = with(one, Member.Status.SUSPECT, Reachability.NONE);
    assertThat(hops(view(elsewhere, silent, two, hidden), hidden)).containsExactly(id(2), id(1));
    Member dead = with(one, Member.Status.DEAD, Reachability.NONE);
    assertThat(hops(view(elsewhere, dead, two, hidden), hidden)).containsExactly(id(2));
  }

  @Test
  void aHelperComesBeforeTheDirectPathThatGossipFoundBroken() {
    assertThat(hops(elsewhere, one)).containsExactly(id(1));
    assertThat(hops(elsewhere, via(one, id(2)))).containsExactly(id(2), id(1));
  }

  @Test
  void aDetourStaysWithinASiteAndOtherwisePrefersAThirdOne() {
    Member mate = member(5, "a");
    Member otherMate = member(6, "a");
    Member third = member(7, "c");
    assertThat(PeerPaths.detours(view(one, two, mate, otherMate, hidden), mate))
        .containsExactly(id(6), id(2));
    assertThat(PeerPaths.detours(view(one, two, mate, third), two)).containsExactly(id(7), id(5));
  }
}
