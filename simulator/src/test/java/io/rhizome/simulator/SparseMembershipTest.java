// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.paths.LinkGraph;
import io.rhizome.gossip.swim.paths.LinkList;
import io.rhizome.gossip.swim.paths.RelayPath;
import io.rhizome.gossip.swim.paths.RelayPathSelector;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.gossip.swim.port.SiteLinks;
import io.rhizome.gossip.swim.port.SwimEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Membership and ways in meshes whose nodes reach only their neighbours. */
@Tag("slow")
final class SparseMembershipTest {
  private static final long MILLI = 1_000_000;

  private final Simulation simulation =
      new Simulation(Long.getLong("seed", 1), GossipConfig.defaults());
  private final List<SimNode> nodes = new ArrayList<>();
  private final RelayPathSelector choice = new RelayPathSelector();
  private int doubts;

  /**
   * Each node joins through the first one that it reaches. {@code linked} gets the lower one first.
   */
  private void start(int count, BiPredicate<Integer, Integer> linked) {
    simulation.network().topology((one, other) -> 5 * MILLI);
    simulation.onEvent((node, event) ->
        doubts += event instanceof SwimEvent.Refuted || event instanceof SwimEvent.Died ? 1 : 0);
    for (int i = 0; i < count; i++) {
      List<Endpoint> seeds = List.of();
      for (int other = i - 1; other >= 0; other--) {
        if (linked.test(other, i)) {
          seeds = List.of(nodes.get(other).endpoint());
        } else {
          lose(other, i, 1);
        }
      }
      nodes.add(simulation.start("n" + i, Simulation.stateOf("n" + i), seeds));
    }
  }

  private void lose(int one, int other, double share) {
    simulation.network().loss("n" + one, "n" + other, share);
    simulation.network().loss("n" + other, "n" + one, share);
  }

  private List<Integer> relaysTo(int node) {
    RelayPath relayPath =
        choice.choose(
            simulation.nowNanos(), nodes.get(0).view(), nodes.get(node).id(), any -> true);
    List<NodeId> ids = nodes.stream().map(SimNode::id).toList();
    return relayPath == null ? List.of() : relayPath.relays().stream().map(ids::indexOf).toList();
  }

  private void await(int seconds, BooleanSupplier condition) {
    assertThat(simulation.runUntil(Duration.ofSeconds(seconds), condition))
        .as("within %d s, with seed %d", seconds, simulation.seed())
        .isTrue();
  }

  private void assertCalmAndConnected(int seconds) {
    doubts = 0;
    simulation.run(Duration.ofSeconds(seconds));
    assertThat(doubts).as("refutations and deaths").isZero();
    for (SimNode node : nodes) {
      assertThat(node.view().members().values())
          .hasSize(nodes.size())
          .noneMatch(member -> member.reachability().equals(Reachability.NONE));
    }
  }

  @Test
  void aLineStaysCalmAndNoticesACrashAtItsFarEnd() {
    start(9, (one, other) -> other - one == 1);
    await(30, () -> relaysTo(8).equals(List.of(1, 2, 3, 4, 5, 6, 7)));
    simulation.run(Duration.ofSeconds(20));
    assertCalmAndConnected(120);
    assertThat(nodes.get(0).view().member(nodes.get(8).id()).orElseThrow().rttNanos())
        .isBetween(70 * MILLI, 110 * MILLI);
    simulation.crash(nodes.get(8));
    await(6, () -> nodes.get(0).reachability(nodes.get(8)).equals(Reachability.NONE));
    await(30, () -> nodes.get(0).statusOf(nodes.get(8)) == Member.Status.DEAD);
  }

  @Test
  void aMemberBeyondEightLinksIsAliveAndUnreachable() {
    start(10, (one, other) -> other - one == 1);
    simulation.run(Duration.ofMinutes(2));
    assertThat(nodes.get(0).statusOf(nodes.get(9))).isEqualTo(Member.Status.ALIVE);
    assertThat(nodes.get(0).reachability(nodes.get(9))).isEqualTo(Reachability.NONE);
    assertThat(relaysTo(9)).isEmpty();
  }

  @Test
  void theHalvesOfALineFindEachOtherAgain() {
    start(8, (one, other) -> other - one == 1);
    simulation.run(Duration.ofMinutes(1));
    lose(3, 4, 1);
    await(60, () -> nodes.get(0).statusOf(nodes.get(7)) == Member.Status.DEAD);
    simulation.run(Duration.ofMinutes(1));
    lose(3, 4, 0);
    await(30, () -> relaysTo(7).size() == 6);
    simulation.run(Duration.ofSeconds(30));
    assertCalmAndConnected(30);
  }

  @Test
  void aRingGoesAroundACutWithoutASuspicion() {
    start(6, (one, other) -> other - one == 1 || other - one == 5);
    simulation.run(Duration.ofMinutes(1));
    assertThat(relaysTo(2)).containsExactly(1);
    lose(1, 2, 1);
    assertCalmAndConnected(4);
    assertThat(relaysTo(2)).containsExactly(5, 4, 3);
    lose(1, 2, 0);
    await(5, () -> relaysTo(2).equals(List.of(1)));
  }

  @Test
  void listsExistOnlyWhileALinkIsSlow() {
    start(5, (one, other) -> true);
    simulation.run(Duration.ofMinutes(1));
    simulation.crash(nodes.get(4));
    assertThat(
            simulation.runUntil(
                Duration.ofMinutes(1), () -> !LinkGraph.of(nodes.get(0).view()).isEmpty()))
        .isFalse();
    simulation.network().latency("n0", "n2", 300 * MILLI);
    await(30, () -> relaysTo(2).size() == 1);
    simulation.network().latency("n0", "n2", 5 * MILLI);
    await(30, () -> relaysTo(2).isEmpty());
    await(90, () -> LinkGraph.of(nodes.get(0).view()).isEmpty());
  }

  @Test
  void aLossyNodeMakesNoLargeMeshAnnounceLists() {
    start(80, (one, other) -> true);
    await(30, () -> nodes.get(79).view().members().size() == 80);
    for (double loss : new double[] {0.8, 0}) {
      simulation.network().lossIn("n79", loss);
      simulation.network().lossOut("n79", loss);
      assertThat(simulation.runUntil(Duration.ofMinutes(3), () -> askingNodes() > 0)).isFalse();
    }
  }

  @Test
  void aNodeThatAsksForListsMakesNoOtherAsk() {
    start(80, (one, other) -> other < 79 || one == 0);
    await(60, () -> askingNodes() > 0);
    assertThat(simulation.runUntil(Duration.ofSeconds(30), () -> askingNodes() > 1)).isFalse();
    assertThat(nodes.get(79).reachability(nodes.get(40)))
        .isEqualTo(new Reachability.Via(nodes.get(0).id()));
  }

  @Test
  void aNodeWhoseOnlyLinkIsMeteredFindsWaysInALargeMesh() {
    start(79, (one, other) -> true);
    await(30, () -> nodes.get(0).view().members().size() == 79);
    IntStream.range(1, 79).forEach(other -> lose(other, 79, 1));
    nodes.add(simulation.start("n79", Simulation.stateOf("n79"), List.of(nodes.get(0).endpoint())));
    meter(79, 0);
    meter(0, 79);
    Reachability viaHub = new Reachability.Via(nodes.get(0).id());
    await(300, () -> askingNodes() > 0);
    assertThat(needs()).as("the first need").contains(LinkList.Need.ALL);
    await(300, () -> viaHub.equals(nodes.get(79).reachability(nodes.get(40))));
    simulation.run(Duration.ofMinutes(2));
    assertThat(nodes.get(79).reachability(nodes.get(40))).isEqualTo(viaHub);
    assertThat(needs()).contains(LinkList.Need.ALL);

    lose(1, 79, 0);
    await(600, () -> needs().noneMatch(LinkList.Need.ALL::equals));
    assertThat(nodes.get(79).reachability(nodes.get(40))).isInstanceOf(Reachability.Via.class);

    simulation.crash(nodes.get(50));
    await(120, () -> nodes.get(79).statusOf(nodes.get(50)) == Member.Status.DEAD);
    simulation.run(Duration.ofSeconds(90));
    assertThat(needs()).as("while a member is dead").doesNotContain(LinkList.Need.ALL);
  }

  private long askingNodes() {
    return needs().filter(LinkList.Need::isSparse).count();
  }

  private Stream<LinkList.Need> needs() {
    return nodes.stream()
        .map(node ->
            LinkList.decode(
                node.view().member(node.id()).orElseThrow().state().labels().get(LinkList.LABEL)))
        .filter(Objects::nonNull)
        .map(LinkList::need);
  }

  @Test
  void linksThatAreMerelyLongCauseNoLists() {
    start(6, (one, other) -> true);
    simulation.network().topology((one, other) -> (one / 2 == other / 2 ? 1 : 100) * MILLI);
    simulation.run(Duration.ofMinutes(3));
    assertThat(LinkGraph.of(nodes.get(0).view()).isEmpty()).isTrue();
  }

  @Test
  void aLossyLinkCountsAsSlow() {
    start(3, (one, other) -> true);
    simulation.run(Duration.ofSeconds(10));
    lose(0, 2, 0.3);
    await(
        300,
        () ->
            choice.graph(nodes.get(0).view()).delayNanos(nodes.get(0).id(), nodes.get(2).id())
                    > 80 * MILLI
                && relaysTo(2).equals(List.of(1)));
  }

  @Test
  void oneLinkJoinsTwoGroupsThatNoListCanHold() {
    start(56, (one, other) -> one / 28 == other / 28 || (one == 27 && other == 28));
    simulation.run(Duration.ofSeconds(40));
    assertCalmAndConnected(10);
    assertThat(relaysTo(55)).containsSequence(27, 28);
    simulation.crash(nodes.get(55));
    await(40, () -> nodes.get(0).statusOf(nodes.get(55)) == Member.Status.DEAD);
  }

  private void meterAllLinks() {
    SiteLinks metered =
        new SiteLinks() {
          @Override
          public String siteOf(NodeId node) {
            return node.shortName();
          }

          @Override
          public boolean isMetered(NodeId peer) {
            return true;
          }
        };
    nodes.forEach(node -> node.setLinks(metered));
  }

  @Test
  void aBoatMakesNoShipTheHubOfAllOthers() {
    start(13, (one, other) -> other < 12 || one == 11);
    meterAllLinks();
    await(900, () -> relaysTo(12).equals(List.of(11)));
    simulation.run(Duration.ofMinutes(10));
    long[] before =
        nodes.stream().mapToLong(node -> node.sentBytes() + node.receivedBytes()).toArray();
    assertCalmAndConnected(300);
    for (int i = 0; i < before.length; i++) {
      long bytes = nodes.get(i).sentBytes() + nodes.get(i).receivedBytes() - before[i];
      assertThat(bytes / 300).as("bytes a second of node %d", i).isLessThan(200);
    }
  }

  @Test
  void aMeteredLinkInTheMiddleMakesTheWholeWayMetered() {
    start(2, (one, other) -> true);
    for (int i = 2; i < 6; i++) {
      simulation.run(Duration.ofSeconds(20));
      for (int other = 0; other < i - 1; other++) {
        lose(other, i, 1);
      }
      nodes.add(
          simulation.start(
              "n" + i, Simulation.stateOf("n" + i), List.of(nodes.get(i - 1).endpoint())));
      if (i == 3) {
        meter(2, 3);
        meter(3, 2);
      }
    }
    await(120, () -> relaysTo(5).equals(List.of(1, 2, 3, 4)));
    simulation.run(Duration.ofMinutes(2));
    assertCalmAndConnected(180);
    MembershipView view = nodes.get(0).view();
    assertThat(nodes)
        .map(node -> choice.isBehindMeteredLink(view, view.member(node.id()).orElseThrow()))
        .containsExactly(false, false, false, true, true, true);
  }

  @Test
  void aBoatCostsTheOtherShipsNothing() {
    SitesMesh fleet = new SitesMesh(simulation.seed());
    fleet.metered = (from, to) -> true;
    fleet.leaves = site -> site.startsWith("ship");
    fleet.addSite("office", 3);
    IntStream.range(0, 12).forEach(i -> fleet.addSite("ship" + i, 1));
    fleet.simulation.run(Duration.ofMinutes(1));
    fleet
        .simulation
        .network()
        .partition(List.of("boat"), fleet.outside("ship0").stream().map(SimNode::host).toList());
    SimNode boat = fleet.start("ship0", "boat");
    fleet.simulation.run(Duration.ofMinutes(8));
    SimNode office = fleet.inside("office").get(0);
    assertThat(LinkGraph.of(office.view()).links(office.id(), boat.id())).isEqualTo(2);
    for (int i = 1; i < 12; i++) {
      assertThat(fleet.bytesPerSecond("ship" + i, Duration.ofMinutes(2))).isLessThan(80);
    }
  }

  private void meter(int from, int to) {
    nodes
        .get(from)
        .setLinks(
            new SiteLinks() {
              @Override
              public String siteOf(NodeId node) {
                return node.shortName();
              }

              @Override
              public boolean isMetered(NodeId peer) {
                return peer.equals(nodes.get(to).id());
              }
            });
  }

  @Test
  void aLineOfMeteredLinksStaysWithinItsBudget() {
    start(5, (one, other) -> other - one == 1);
    meterAllLinks();
    await(600, () -> relaysTo(4).equals(List.of(1, 2, 3)));
    simulation.run(Duration.ofMinutes(3));
    SimNode end = nodes.get(0);
    long before = end.sentBytes() + end.receivedBytes();
    assertCalmAndConnected(600);
    assertThat((end.sentBytes() + end.receivedBytes() - before) / 600).isLessThan(100);
  }
}
