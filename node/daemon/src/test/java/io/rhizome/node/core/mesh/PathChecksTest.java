// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh;

import static io.rhizome.node.core.mesh.RelayViews.id;
import static io.rhizome.node.core.mesh.RelayViews.member;
import static io.rhizome.node.core.mesh.RelayViews.via;
import static io.rhizome.node.core.mesh.RelayViews.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.node.core.mesh.PathChecks.Check;
import io.rhizome.node.core.mesh.link.PathWatch.Trust;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Node 1 calls node 2 in virtual time. Nodes 3 to 8 can relay. */
class PathChecksTest {
  private static final long TICK_NANOS = 500_000_000L;
  private static final PeerPath DIRECT = PeerPath.direct(id(2));

  private final Set<NodeId> brokenHops = new HashSet<>();
  private final List<NodeId> checked = new ArrayList<>();
  private boolean metered;
  private final PathChecks checks = new PathChecks(any -> metered);
  private final Member self = member(1, "a");
  private Member peer = member(2, "b");
  private long nowNanos;

  private MembershipView view() {
    Stream<Member> relays = IntStream.rangeClosed(3, 8).mapToObj(i -> member(i, "c"));
    return RelayViews.view(Stream.concat(Stream.of(self, peer), relays).toArray(Member[]::new));
  }

  private void pass(int seconds) {
    for (int i = 0; i < 2 * seconds; i++) {
      nowNanos += TICK_NANOS;
      for (Check first : checks.onTick(nowNanos, view())) {
        for (Check check = first; check != null; ) {
          NodeId hop = check.path().firstHop();
          checked.add(hop);
          check = checks.onResult(nowNanos, check, !brokenHops.contains(hop));
        }
      }
    }
  }

  private List<NodeId> hops() {
    return PeerPaths.firstHops(view(), peer, checks.findings(peer.id()));
  }

  private void breakDirectPath() {
    brokenHops.add(peer.id());
    checks.onTrouble(nowNanos, DIRECT);
    pass(1);
  }

  @Test
  void avoidsAPathThatDropsOnlyConnectionsUntilACheckPasses() {
    breakDirectPath();
    assertThat(checks.trust(DIRECT)).isEqualTo(Trust.REPLACED);
    for (int i = 0; i < 600; i++) {
      assertThat(hops()).doesNotContain(peer.id());
      pass(1);
    }
    assertThat(checks.detours(nowNanos))
        .containsExactly(new Detour(peer.id(), hops().get(0), nowNanos - TICK_NANOS));
    assertThat(checked).containsOnlyOnce(hops().get(0)).hasSizeLessThan(50);

    brokenHops.clear();
    pass(15);
    assertThat(hops()).containsExactly(peer.id());
    assertThat(checks.trust(DIRECT)).isEqualTo(Trust.TRUSTED);
    checked.clear();
    pass(600);
    assertThat(checked).isEmpty();
  }

  @Test
  void aSlowPeerKeepsItsDirectPathAndCausesFewChecks() {
    metered = true;
    for (int i = 0; i < 60; i++) {
      checks.onTrouble(nowNanos, DIRECT);
      pass(1);
      assertThat(hops()).containsExactly(peer.id());
    }
    assertThat(checked).containsOnly(peer.id()).hasSize(3);
  }

  @Test
  void callsToAPeerThatIsDownTryNoRelay() {
    brokenHops.addAll(view().members().keySet());
    breakDirectPath();
    pass(60);

    assertThat(hops()).containsExactly(peer.id());
    assertThat(checks.trust(DIRECT)).isNotEqualTo(Trust.REPLACED);
    assertThat(checks.detours(nowNanos)).isEmpty();
  }

  @Test
  void checksNothingWhileGossipSuspectsASilentPeer() {
    peer = with(peer, Member.Status.SUSPECT, Reachability.NONE);
    breakDirectPath();
    assertThat(checked).isEmpty();
  }

  @Test
  void findsTheOneMemberThatReachesBothEnds() {
    List<NodeId> relays = PeerPaths.detours(view(), peer);
    brokenHops.addAll(relays.subList(0, 5));
    breakDirectPath();
    pass(3);
    assertThat(hops()).startsWith(relays.get(5));
  }

  @Test
  void leavesADetourThatTimesOut() {
    breakDirectPath();
    PeerPath detour = new PeerPath(peer.id(), hops().get(0));
    pass(60);

    brokenHops.add(detour.firstHop());
    checks.onTrouble(nowNanos, detour);
    pass(6);

    assertThat(hops()).endsWith(detour.firstHop()).doesNotContain(peer.id());
  }

  @Test
  void followsGossipAtOnceInBothDirections() {
    brokenHops.add(peer.id());
    peer = via(peer, id(7));
    assertThat(hops()).startsWith(id(7)).endsWith(peer.id());
    pass(100);
    assertThat(hops()).startsWith(id(7)).doesNotContain(peer.id());

    brokenHops.clear();
    peer = member(2, "b");
    pass(1);
    assertThat(hops()).containsExactly(peer.id());
  }

  @Test
  void aPacketThatGossipLostByChanceCostsNoCheck() {
    peer = via(peer, id(7));
    pass(1);
    peer = member(2, "b");
    pass(60);
    assertThat(checked).isEmpty();
  }

  @Test
  void aCheckOutweighsOldNewsOfGossip() {
    peer = via(peer, id(7));
    pass(600);
    assertThat(hops()).containsExactly(peer.id());
    assertThat(checked).hasSize(1);
  }

  @Test
  void aPeerBehindANatGetsItsBestRelayBackOnlyAfterACheck() {
    peer = via(member(2, "b", id(3), id(4)), id(3));
    brokenHops.add(id(3));
    checks.onFailed(nowNanos, new PeerPath(peer.id(), id(3)));
    assertThat(hops()).containsExactly(id(4), id(3));
    pass(600);
    assertThat(hops()).containsExactly(id(4), id(3));
    assertThat(checks.detours(nowNanos)).isEmpty();

    brokenHops.clear();
    pass(15);
    assertThat(hops()).containsExactly(id(3), id(4));
  }
}
