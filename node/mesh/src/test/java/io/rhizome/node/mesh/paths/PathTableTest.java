// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import static io.rhizome.node.mesh.transport.RelayViews.id;
import static io.rhizome.node.mesh.transport.RelayViews.member;
import static io.rhizome.node.mesh.transport.RelayViews.via;
import static io.rhizome.node.mesh.transport.RelayViews.with;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.paths.LinkList;
import io.rhizome.node.mesh.link.LinkProfile;
import io.rhizome.node.mesh.link.PathWatch.Trust;
import io.rhizome.node.mesh.paths.PathReport.State;
import io.rhizome.node.mesh.paths.PathTable.Probe;
import io.rhizome.node.mesh.transport.AttemptPath;
import io.rhizome.node.mesh.transport.RelayViews;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Node 1 calls node 2 in virtual time. Nodes 3 to 8 can relay. */
class PathTableTest {
  private static final long TICK_NANOS = 50_000_000L;
  private static final long MILLI = 1_000_000L;
  private static final PeerPath DIRECT = PeerPath.direct(id(2), new Endpoint("host2", 7700));
  private static final PeerPath VPN = PeerPath.direct(id(2), new Endpoint("100.64.0.2", 7700));
  private static final PeerPath REVERSE = PeerPath.through(id(2), id(1));

  private final Map<PeerPath, PathFault> faults = new HashMap<>(Map.of(REVERSE, PathFault.REFUSED));
  private final Map<PeerPath, Long> rttNanos = new HashMap<>();
  private final List<PeerPath> probed = new ArrayList<>();
  private boolean metered;
  private final PathTable table = new PathTable(any -> new LinkProfile(metered, false, MILLI));
  private IntFunction<Member> relay = number -> member(number, "c");
  private Member self = member(1, "a");
  private Member peer = member(2, "b");
  private int relays = 6;
  private boolean connected = true;
  private long nowNanos;

  private MembershipView view() {
    Stream<Member> others = IntStream.range(3, 3 + relays).mapToObj(relay);
    return RelayViews.view(Stream.concat(Stream.of(self, peer), others).toArray(Member[]::new));
  }

  private List<Probe> tick() {
    nowNanos += TICK_NANOS;
    return table.onTick(nowNanos, view(), connected ? Set.of(peer.id()) : Set.of()).probes();
  }

  private void pass(int seconds) {
    for (int i = 0; i < 20 * seconds; i++) {
      for (Probe probe : tick()) {
        probed.add(probe.path());
        table.onProbed(
            nowNanos, probe, faults.get(probe.path()), rttNanos.getOrDefault(probe.path(), 0L));
      }
    }
  }

  private List<PeerPath> paths() {
    PathRanking ranking = table.ranking(nowNanos, view(), peer);
    assertThat(table.toTry(nowNanos, view(), peer)).isEqualTo(ranking.toTry());
    return ranking.forCalls();
  }

  private PathReport report() {
    return table.report(nowNanos, view(), peer);
  }

  private void breakPath(PeerPath path) {
    faults.put(path, PathFault.UNREACHABLE);
    table.onFailed(nowNanos, path, PathFault.SILENT);
    pass(1);
  }

  private void giveVpnAddress() {
    SortedMap<String, String> labels = new TreeMap<>(peer.state().labels());
    labels.put(MemberAddresses.LABEL, "100.64.0.2,127.0.0.1,no address,[fd00::2],fd00::2%1");
    peer = peer.withState(peer.state().withLabels(labels));
  }

  @Test
  void aHealthyPeerWithOneAddressHasNoStateAndNoProbe() {
    pass(60);

    assertThat(table.isEmpty()).isTrue();
    assertThat(probed).isEmpty();
    assertThat(paths()).containsExactly(DIRECT);
  }

  @Test
  void avoidsAPathThatDropsOnlyConnectionsUntilAProbePasses() {
    breakPath(DIRECT);
    assertThat(table.trust(DIRECT)).isEqualTo(Trust.REPLACED);
    PeerPath detour = paths().get(0);

    pass(300);
    assertThat(paths()).startsWith(detour).doesNotContain(DIRECT, REVERSE);
    assertThat(report().state()).isEqualTo(State.DETOUR);
    assertThat(report().lastedNanos()).isEqualTo(nowNanos);
    assertThat(report().describeReason(view())).isEqualTo("host2:7700 does not answer");
    assertThat(probed).containsOnlyOnce(detour).hasSizeLessThan(55);

    faults.remove(DIRECT);
    pass(16);
    assertThat(paths()).containsExactly(DIRECT);
    probed.clear();
    pass(60);
    assertThat(probed).isEmpty();
    assertThat(table.isEmpty()).isTrue();
  }

  @Test
  void forgetsAPeerThatIsNoLongerInUse() {
    giveVpnAddress();
    breakPath(DIRECT);
    connected = false;
    nowNanos += PathTable.IN_USE_NANOS;
    probed.clear();

    pass(60);

    assertThat(table.isEmpty()).isTrue();
    assertThat(probed).isEmpty();
  }

  @Test
  void reportsABrokenLinkToAPeerThatIsNotInUseWithoutAProbe() {
    connected = false;
    peer = via(peer, id(7));
    pass(31);

    assertThat(probed).isEmpty();
    assertThat(table.troubles(nowNanos, view()))
        .singleElement()
        .satisfies(report -> assertThat(report.lastedNanos()).isGreaterThan(30_000 * MILLI));
  }

  @Test
  void aLateAnswerToAPingKeepsThePathAndCostsNoProbe() {
    metered = true;
    for (int i = 0; i < 60; i++) {
      answerLate(1_200);
      pass(1);
      assertThat(paths()).containsExactly(DIRECT);
    }
    assertThat(probed).isEmpty();
  }

  private void answerLate(long millis) {
    long sentNanos = nowNanos;
    table.onFailed(nowNanos, DIRECT, PathFault.SILENT);
    nowNanos += millis * MILLI;
    table.onPingAnswered(nowNanos, DIRECT, sentNanos);
  }

  private long rttMillis() {
    return table.link(nowNanos, id(2)).rttNanos() / MILLI;
  }

  @Test
  void repeatedLateAnswersLengthenTheRoundTripWithinABoundAndForTenSeconds() {
    answerLate(700);
    assertThat(rttMillis()).isEqualTo(1);
    answerLate(900);
    assertThat(rttMillis()).isEqualTo(900);
    assertThat(table.link(nowNanos, id(3)).rttNanos()).isEqualTo(MILLI);
    answerLate(6_000);
    pass(9);
    assertThat(rttMillis()).isEqualTo(1_000);

    pass(1);
    assertThat(rttMillis()).isEqualTo(1);
    answerLate(700);
    assertThat(rttMillis()).isEqualTo(1);
  }

  @Test
  void theLateAnswersAtTheEndOfAnOutageAreNoSlowdown() {
    table.onFailed(nowNanos, DIRECT, PathFault.SILENT);
    for (int connection = 0; connection < 3; connection++) {
      nowNanos += 2_000 * MILLI;
      table.onPingAnswered(nowNanos, DIRECT, connection * 500L * MILLI);
    }

    assertThat(rttMillis()).isEqualTo(1);
  }

  @Test
  void outagesWithAQuickCallBetweenThemAreNoSlowdown() {
    for (int outage = 0; outage < 3; outage++) {
      answerLate(1_500);
      assertThat(rttMillis()).isEqualTo(1);
      table.onAnswerTime(nowNanos, id(2), nowNanos - 5 * MILLI);
    }
  }

  @Test
  void onlyAQuickCallEndsASlowdown() {
    answerLate(800);
    answerLate(800);

    table.onAnswerTime(nowNanos, id(2), nowNanos - 700 * MILLI);
    assertThat(rttMillis()).isEqualTo(800);
    table.onAnswerTime(nowNanos, id(2), nowNanos - 5 * MILLI);
    assertThat(rttMillis()).isEqualTo(1);
  }

  @Test
  void aPingOnASlowLinkDoesNotKeepDetoursOffIt() {
    answerLate(800);
    answerLate(800);

    table.onPinged(nowNanos, DIRECT, 1_650 * MILLI);

    assertThat(table.isInDoubt(nowNanos, id(2))).isFalse();
  }

  @Test
  void aPathThatHasStalledKeepsItsFullProbesDuringASlowdown() {
    faults.put(DIRECT, PathFault.STALLED);
    table.onFailed(nowNanos, DIRECT, PathFault.SILENT);
    pass(1);
    answerLate(800);
    answerLate(800);

    assertThat(rttMillis()).isEqualTo(800);
    assertThat(tick())
        .filteredOn(probe -> probe.path().equals(DIRECT))
        .singleElement()
        .matches(Probe::padded);
  }

  @Test
  void aMeteredLinkGetsFullProbesOnlyIfAPathFailsAgain() {
    metered = true;
    table.onFailed(nowNanos, DIRECT, PathFault.UNREACHABLE);
    table.onFailed(nowNanos, PeerPath.through(id(2), id(3)), PathFault.UNREACHABLE);

    List<Probe> afterOutage = tick();
    assertThat(afterOutage).isNotEmpty().noneMatch(Probe::padded);

    afterOutage.forEach(probe -> table.onProbed(nowNanos, probe, null, 0));
    pass(10);
    table.onFailed(nowNanos, DIRECT, PathFault.SILENT);
    assertThat(tick()).isNotEmpty().allMatch(Probe::padded);
  }

  @Test
  void aLinkThatHasSlowedDownGetsFewAndSmallProbes() {
    answerLate(1_000);
    answerLate(1_000);
    List<Probe> probes = new ArrayList<>();

    for (int i = 0; i < 60; i++) {
      table.onFailed(nowNanos, DIRECT, PathFault.SILENT);
      probes.addAll(tick());
    }

    assertThat(probes).noneMatch(Probe::padded).hasSizeLessThanOrEqualTo(4);
    assertThat(probes).filteredOn(probe -> probe.path().equals(DIRECT)).hasSize(2);
  }

  @Test
  void callsToAPeerThatIsDownTryNoRelay() {
    view()
        .members()
        .keySet()
        .forEach(hop -> faults.put(PeerPath.through(id(2), hop), PathFault.REFUSED));
    breakPath(DIRECT);
    pass(60);

    assertThat(paths()).containsExactly(DIRECT);
    assertThat(table.trust(DIRECT)).isEqualTo(Trust.DOUBTED);
    assertThat(table.isBlocked(id(2))).isTrue();
    assertThat(report().state()).isEqualTo(State.BLOCKED);
    assertThat(probed).hasSizeLessThan(50);
  }

  @Test
  void troublesNoRelayWhileGossipSuspectsASilentPeer() {
    peer = with(peer, Member.Status.SUSPECT, Reachability.NONE);
    breakPath(DIRECT);

    assertThat(probed).containsOnly(DIRECT);
  }

  @Test
  void findsTheOneMemberThatReachesBothEnds() {
    List<NodeId> hops = PeerPaths.detours(view(), peer);
    hops.subList(0, 5).forEach(hop -> faults.put(PeerPath.through(id(2), hop), PathFault.REFUSED));
    breakPath(DIRECT);
    pass(3);

    assertThat(paths().get(0).firstHop()).isEqualTo(hops.get(5));
  }

  @Test
  void racesTheNextPathsWhileAProbeHangsAndIsRepeated() {
    table.onFailed(nowNanos, DIRECT, PathFault.SILENT);
    List<PeerPath> started = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      table.onFailed(nowNanos, DIRECT, PathFault.SILENT);
      tick().forEach(probe -> started.add(probe.path()));
    }

    assertThat(started)
        .containsExactly(
            DIRECT,
            DIRECT,
            REVERSE,
            PeerPath.through(id(2), PeerPaths.detours(view(), peer).get(0)));
  }

  @Test
  void aRetryAvoidsTheDetourWhoseFirstLinkHasJustFailed() {
    relays = 1;
    breakPath(DIRECT);
    pass(20);
    assertThat(paths()).containsExactly(PeerPath.through(id(2), id(3)));

    faults.remove(DIRECT);
    table.onPinged(nowNanos, PeerPath.direct(id(3), new Endpoint("host3", 7700)), 100 * MILLI);

    assertThat(paths()).containsExactly(DIRECT);
    assertThat(tick()).extracting(Probe::path).as("whatever its pause was").containsExactly(DIRECT);
  }

  @Test
  void aRetryAtAnotherHolderAvoidsTheRelayAtWhichAnAttemptWasLost() {
    peer = via(member(2, "b", id(3), id(4)), id(3));
    AttemptPath first = new AttemptPath();
    first.onLost(PeerPath.through(id(8), id(3)));
    AttemptPath third = new AttemptPath(new AttemptPath(first, () -> {}), () -> {});

    assertThat(table.ranking(nowNanos, view(), peer).toRetry(third::avoids))
        .extracting(PeerPath::firstHop)
        .containsExactly(id(4), id(3));

    breakPath(PeerPath.through(id(2), id(4)));
    assertThat(table.ranking(nowNanos, view(), peer).toRetry(third::avoids))
        .as("a known fault weighs more")
        .extracting(PeerPath::firstHop)
        .containsExactly(id(3), id(4));
  }

  @Test
  void routersNameNoRelayForAPeerThatTakesCircuits() {
    relays = 1;
    peer = via(peer, id(3));
    assertThat(table.reachability(nowNanos, view(), peer)).isEqualTo(Reachability.DIRECT);

    faults.put(PeerPath.through(id(2), id(3)), PathFault.REFUSED);
    breakPath(DIRECT);
    assertThat(table.reachability(nowNanos, view(), peer)).isEqualTo(Reachability.NONE);
  }

  @Test
  void usesTheConnectionsOfAPeerThatOnlyDialsWithoutSayingSo() {
    relays = 0;
    faults.remove(REVERSE);
    breakPath(DIRECT);

    assertThat(paths()).containsExactly(REVERSE);
    table.onAnswered(nowNanos, DIRECT, -1);
    assertThat(paths()).as("a firewall spares old connections").containsExactly(REVERSE);
    table.onAnswered(nowNanos, DIRECT, nowNanos);
    assertThat(paths()).containsExactly(DIRECT);
  }

  @Test
  void followsGossipAtOnceInBothDirections() {
    faults.put(DIRECT, PathFault.UNREACHABLE);
    peer = via(peer, id(7));
    assertThat(paths()).startsWith(PeerPath.through(id(2), id(7))).endsWith(DIRECT);
    assertThat(table.relays(nowNanos, view(), peer)).as("until it is confirmed").isEmpty();
    pass(100);
    assertThat(table.relays(nowNanos, view(), peer)).startsWith(id(7));

    faults.remove(DIRECT);
    peer = member(2, "b");
    pass(1);
    assertThat(paths()).containsExactly(DIRECT);
  }

  @Test
  void aPacketThatGossipLostByChanceCostsNoProbe() {
    peer = via(peer, id(7));
    pass(1);
    peer = member(2, "b");
    pass(60);

    assertThat(probed).isEmpty();
  }

  @Test
  void aProbeOutweighsOldNewsOfGossip() {
    peer = via(peer, id(7));
    pass(300);

    assertThat(paths()).containsExactly(DIRECT);
    assertThat(probed).hasSize(1);
  }

  @Test
  void aPeerBehindANatGetsItsBestRelayBackOnlyAfterAProbe() {
    peer = via(member(2, "b", id(3), id(4)), id(3));
    breakPath(PeerPath.through(id(2), id(3)));
    pass(100);
    assertThat(paths()).extracting(PeerPath::firstHop).containsExactly(id(4), id(3));
    assertThat(table.troubles(nowNanos, view())).isEmpty();

    faults.clear();
    pass(16);
    assertThat(paths()).extracting(PeerPath::firstHop).containsExactly(id(3), id(4));
  }

  @Test
  void takesAnotherAddressWhileTheFirstIsLostAndThenReturns() {
    giveVpnAddress();
    pass(60);
    assertThat(probed).containsExactly(DIRECT, VPN);
    assertThat(paths()).containsExactly(DIRECT, VPN);

    breakPath(DIRECT);
    pass(100);
    assertThat(paths()).containsExactly(VPN, DIRECT);
    assertThat(table.troubles(nowNanos, view())).isEmpty();

    faults.remove(DIRECT);
    pass(16);
    assertThat(paths()).startsWith(DIRECT);
  }

  @Test
  void ranksTheAddressesOfAHealthyPeerAgainOnlyAfterAChange() {
    Member withOneAddress = peer;
    giveVpnAddress();
    pass(60);
    List<PeerPath> first = table.toTry(nowNanos, view(), peer);
    assertThat(table.toTry(nowNanos, view(), peer)).isSameAs(first).containsExactly(DIRECT, VPN);

    assertThat(table.toTry(nowNanos, view(), withOneAddress)).containsExactly(DIRECT);
    assertThat(table.toTry(nowNanos, view(), peer)).containsExactly(DIRECT, VPN);

    table.onFailed(nowNanos, DIRECT, PathFault.SILENT);
    assertThat(table.toTry(nowNanos, view(), peer)).containsExactly(VPN, DIRECT);
  }

  @Test
  void anAddressThatNeverAnswersDoesNotMakeItsPeerBlocked() {
    giveVpnAddress();
    faults.put(VPN, PathFault.UNREACHABLE);
    pass(10);

    peer = via(peer, id(7));
    tick();
    assertThat(table.isBlocked(id(2))).as("after gossip has lost a packet").isFalse();
    table.onFailed(nowNanos, DIRECT, PathFault.SILENT);
    assertThat(table.isBlocked(id(2))).as("after one late ping").isFalse();
  }

  @Test
  void aCallToACrashedPeerDoesNotWaitAtAnAddressThatNeverAnswers() {
    relays = 0;
    giveVpnAddress();
    faults.put(VPN, PathFault.UNREACHABLE);
    pass(10);

    faults.put(DIRECT, PathFault.REFUSED);
    table.onFailed(nowNanos, DIRECT, PathFault.REFUSED);
    assertThat(table.ranking(nowNanos, view(), peer).toTry()).containsExactly(DIRECT);

    breakPath(DIRECT);
    pass(20);
    assertThat(table.ranking(nowNanos, view(), peer).toTry()).hasSize(1);
    assertThat(table.isBlocked(id(2))).isTrue();
  }

  @Test
  void anAddressOvertakesThePreferredOneOnlyIfItIsClearlyFaster() {
    giveVpnAddress();
    rttNanos.putAll(Map.of(DIRECT, 4 * MILLI, VPN, MILLI));
    pass(1);
    assertThat(paths()).startsWith(DIRECT);

    rttNanos.put(DIRECT, 40 * MILLI);
    table.onFailed(nowNanos, DIRECT, PathFault.SILENT);
    pass(1);
    assertThat(paths()).startsWith(VPN);
  }

  @Test
  void twoStallsInARowAreReportedAndSmallCallsDoNotClearThem() {
    relays = 0;
    faults.put(DIRECT, PathFault.STALLED);
    table.onFailed(nowNanos, DIRECT, PathFault.SILENT);
    pass(3);
    table.onAnswered(nowNanos, DIRECT, nowNanos);
    assertThat(report().state()).isEqualTo(State.STALLED);

    faults.remove(DIRECT);
    pass(16);
    assertThat(report().state()).isEqualTo(State.USUAL);
  }

  private static Member listing(Member member, int... neighbours) {
    List<LinkList.Link> links =
        IntStream.of(neighbours)
            .mapToObj(other -> new LinkList.Link(LinkList.keyOf(id(other)), MILLI, false))
            .toList();
    SortedMap<String, String> labels = new TreeMap<>(member.state().labels());
    labels.put(LinkList.LABEL, new LinkList(LinkList.Need.NEAR, false, links).encode(258));
    return member.withState(member.state().withLabels(labels));
  }

  @Test
  void probesALinkThatTheListsRuleOutOnlyOnceWhileTheirWayWorks() {
    self = listing(self, 3);
    peer = RelayViews.via(listing(peer, 3), id(3));
    relay = number -> listing(member(number, "c"), 1, 2);
    PeerPath relayPath = PeerPath.through(id(2), id(3));
    faults.put(DIRECT, PathFault.UNREACHABLE);

    pass(60);
    assertThat(probed).containsExactly(DIRECT, relayPath);
    assertThat(table.settledPath(nowNanos, view(), peer, any -> true)).isEqualTo(paths().get(0));
    assertThat(table.settledPath(nowNanos, view(), peer, any -> false)).isNull();
    assertThat(report().lastedNanos()).isGreaterThan(50_000 * MILLI);

    faults.remove(DIRECT);
    breakPath(relayPath);
    assertThat(paths()).startsWith(DIRECT);
  }
}
