// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator;

import static io.rhizome.simulator.SitesMesh.allSee;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.port.RelayAdvice;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests gossip across metered and thin links. The site "ship" lies behind such a link. */
@Tag("slow")
class MeteredGossipTest {
  private static final String SHIP = "ship";
  private static final long BUDGET_BYTES_PER_SECOND = 130;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 3);
  }

  @ParameterizedTest
  @CsvSource({"1, 1, 1", "2, 2, 2", "2, 1, 60", "2, 30, 2", "2, 20, 1", "12, 10, 2"})
  void anIdleSiteKeepsItsBudgetWhateverTheSizeOfTheMesh(int own, int sites, int nodesEach) {
    SitesMesh mesh = shipAnd(own + sites, own, sites, nodesEach);

    assertThat(mesh.bytesPerSecond(SHIP, ofMinutes(5))).isLessThan(BUDGET_BYTES_PER_SECOND);
    assertThat(mesh.bytesPerSecond(SHIP, ofMinutes(5))).isLessThan(80);
    assertThat(mesh.falseDeaths).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void everySiteKeepsItsBudgetIfAllLinksAreMetered(long seed) {
    SitesMesh mesh = new SitesMesh(seed);
    mesh.metered = (from, to) -> true;
    for (int i = 0; i < 10; i++) {
      mesh.addSite("s" + i, 2);
    }
    mesh.settle();
    mesh.simulation.run(ofMinutes(2));

    for (String site : List.of("s0", "s1", "s9")) {
      assertThat(mesh.bytesPerSecond(site, ofMinutes(4))).isLessThan(BUDGET_BYTES_PER_SECOND);
    }
    loadModel(mesh.inside("s9").get(1));
    mesh.awaitAgreement(ofSeconds(5));
    assertThat(mesh.falseDeaths).isEmpty();
    cutAndHeal(mesh, "s" + seed % 10);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void changesCrossWithinSeconds(long seed) {
    SitesMesh mesh = shipAnd(seed, 2, 3, 4);

    mesh.inside(SHIP).forEach(MeteredGossipTest::loadModel);
    loadModel(mesh.inside("s2").get(3));
    mesh.awaitAgreement(ofSeconds(3));
    mesh.start("s1", "newcomer");
    mesh.awaitAgreement(ofSeconds(15));
    mesh.start(SHIP, "deckhand");
    mesh.awaitAgreement(ofSeconds(15));
    mesh.simulation.leave(mesh.inside(SHIP).get(0));
    mesh.simulation.run(ofSeconds(1));
    mesh.awaitAgreement(ofSeconds(5));
    assertThat(mesh.falseDeaths).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aDeathIsFoundQuicklyInItsSiteAndCrossesEvenIfItEndsTheBridge(long seed) {
    for (String site : List.of(SHIP, "s0")) {
      for (int rank = 0; rank < 2; rank++) {
        SitesMesh mesh = shipAnd(seed, 2, 2, 2);
        List<SimNode> victim = List.of(mesh.inside(site).get(rank));
        victim.forEach(mesh.simulation::crash);

        mesh.await(
            "dead in its site",
            ofSeconds(site.equals(SHIP) ? 7 : 15),
            () -> allSee(mesh.inside(site), victim, Status.DEAD));
        mesh.awaitAgreement(ofSeconds(10));
        loadModel(mesh.inside(SHIP).get(0));
        mesh.awaitAgreement(ofSeconds(3));
        assertThat(mesh.bytesPerSecond(SHIP, ofMinutes(3))).isLessThan(BUDGET_BYTES_PER_SECOND);
        assertThat(mesh.falseDeaths).isEmpty();
      }
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void bothSidesNoticeAnOutageAndItsEnd(long seed) {
    cutAndHeal(shipAnd(seed, 1, 1, 1), SHIP);
    cutAndHeal(shipAnd(seed, 2, 2, 2), SHIP);
    cutAndHeal(shipAnd(seed, 6, 8, 3), SHIP);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aSiteReturnsAfterItWasForgotten(long seed) {
    SitesMesh mesh = new SitesMesh(seed);
    mesh.meter(SHIP);
    mesh.addSite("s0", 1);
    mesh.addSite(SHIP, 2);
    mesh.addSite("s1", 20);
    mesh.settle();

    mesh.uplink(SHIP).loss(1);
    mesh.simulation.run(ofMinutes(12));
    assertThat(mesh.bytesPerSecond(SHIP, ofMinutes(3))).isLessThan(BUDGET_BYTES_PER_SECOND);
    mesh.uplink(SHIP).loss(0);
    mesh.await(
        "the site is back",
        ofSeconds(45),
        () -> allSee(mesh.outside(SHIP), mesh.inside(SHIP), Status.ALIVE));
    mesh.awaitAgreement(ofSeconds(30));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void sitesThatMeetOnlyAtAMeteredRelayGetUpdatesAndKeepTheirBudgets(long seed) {
    SitesMesh mesh = new SitesMesh(seed);
    mesh.meter("cloud");
    List.of("cloud", "s0", "s1", "s2").forEach(site -> mesh.addSite(site, 1));
    for (SimNode node : mesh.outside("cloud")) {
      mesh.simulation.network().dialOutOnly(node.host(), true);
      node.adviseRelays(new RelayAdvice(true, Set.of()));
    }
    // Their addresses are private, so no packet opens a way between them.
    mesh.simulation.network().partition(List.of("s0-0"), List.of("s1-0", "s2-0"));
    mesh.simulation.network().partition(List.of("s1-0"), List.of("s2-0"));
    mesh.simulation.run(ofMinutes(2));
    mesh.falseDeaths.clear(); // The nodes had no relays at first.
    mesh.settle();

    for (String site : List.of("cloud", "s2")) {
      loadModel(mesh.inside(site).get(0));
      mesh.awaitAgreement(ofSeconds(3));
    }

    assertThat(mesh.bytesPerSecond("s2", ofMinutes(3))).isLessThan(BUDGET_BYTES_PER_SECOND);
    mesh.simulation.crash(mesh.inside("s1").get(0));
    mesh.awaitAgreement(ofSeconds(90));
    assertThat(mesh.falseDeaths).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aSiteBehindANatKeepsItsBudgetToo(long seed) {
    SitesMesh mesh = new SitesMesh(seed);
    mesh.meter(SHIP);
    mesh.addSite("s0", 2);
    mesh.addSite("s1", 2);
    mesh.addSite(SHIP, 2);
    for (SimNode node : mesh.inside(SHIP)) {
      mesh.simulation.network().dialOutOnly(node.host(), true);
      node.adviseRelays(new RelayAdvice(true, Set.of()));
    }
    mesh.settle();
    mesh.simulation.run(ofMinutes(2));

    assertThat(mesh.bytesPerSecond(SHIP, ofMinutes(10))).isLessThan(BUDGET_BYTES_PER_SECOND);
    loadModel(mesh.inside("s1").get(1));
    mesh.awaitAgreement(ofSeconds(3));
    assertThat(mesh.falseDeaths).isEmpty();
    mesh.uplink(SHIP).loss(1);
    awaitOutage(mesh, SHIP);
    mesh.uplink(SHIP).loss(0);
    mesh.awaitAgreement(ofSeconds(30));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void everyNodeKnowsTheRoundTripTimeAcrossTheLink(long seed) {
    SitesMesh mesh = shipAnd(seed, 2, 2, 2);

    for (SimNode node : mesh.simulation.running()) {
      List<SimNode> across =
          mesh.inside(SHIP).contains(node) ? mesh.outside(SHIP) : mesh.inside(SHIP);
      for (SimNode other : across) {
        Member seen = node.view().member(other.id()).orElseThrow();
        assertThat(seen.rttNanos()).isBetween(ofMillis(160).toNanos(), ofMillis(165).toNanos());
        assertThat(seen.reachability()).isEqualTo(Reachability.DIRECT);
      }
    }
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void theEndsOfALinkMayDisagreeAndChangeTheirMinds(long seed) {
    SitesMesh mesh = shipAnd(seed, 2, 2, 2);

    mesh.metered = (from, to) -> from.equals(SHIP);
    mesh.simulation.run(ofMinutes(2));
    mesh.metered = (from, to) -> false;
    mesh.simulation.run(ofMinutes(1));
    mesh.metered = (from, to) -> to.equals(SHIP);
    mesh.simulation.run(ofMinutes(2));
    assertThat(mesh.falseDeaths).isEmpty();

    mesh.uplink(SHIP).loss(1);
    awaitOutage(mesh, SHIP);
    mesh.uplink(SHIP).loss(0);
    mesh.awaitAgreement(ofSeconds(45));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void nodesThatKnowNothingOfSitesWorkBesideTheOthers(long seed) {
    SitesMesh mesh = shipAnd(seed, 2, 2, 2);
    mesh.uplink(SHIP).loss(0.02);
    loadModel(mesh.startUnaware(SHIP, "old-" + seed));
    loadModel(mesh.startUnaware("s0", "older-" + seed));
    mesh.settle();

    mesh.simulation.run(ofMinutes(5));
    mesh.simulation.crash(mesh.simulation.node("ship-0").orElseThrow());
    mesh.awaitAgreement(ofSeconds(30));
    assertThat(mesh.falseDeaths).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void nobodyIsDeclaredDeadOnAThinLinkWhetherOrNotItIsClassified(long seed) {
    for (boolean classified : List.of(false, true)) {
      for (int own = 1; own <= 2; own++) {
        SitesMesh mesh = new SitesMesh(seed);
        mesh.metered = (from, to) -> classified && (from.equals(SHIP) || to.equals(SHIP));
        SimUplink link = mesh.uplink(SHIP);
        link.delay(ofMillis(360));
        link.bandwidth(64_000, ofSeconds(2));
        link.loss(0.02);
        // A download fills the queue in 20 s, and then halves its window.
        link.backlog(now -> ofMillis(900).toNanos() + now % ofSeconds(20).toNanos() / 20);
        mesh.addSite("s0", own);
        mesh.addSite("s1", 2 * own - 2);
        mesh.addSite(SHIP, own);

        mesh.simulation.run(ofMinutes(5));
        mesh.start(SHIP, "deckhand");
        mesh.simulation.run(ofMinutes(5));

        assertThat(mesh.falseDeaths).as("seed %d, classified %s", seed, classified).isEmpty();
        mesh.awaitAgreement(ofMinutes(2));
        if (classified) {
          link.loss(1);
          awaitOutage(mesh, SHIP);
        }
      }
    }
  }

  @Test
  void shipsOfTwoNodesBecomeLeavesWhileTheyRunAndOutliveTheirSpeaker() {
    SitesMesh mesh = new SitesMesh(1);
    mesh.metered = (from, to) -> true;
    mesh.addSite("hq", 3);
    for (int i = 0; i < 5; i++) {
      mesh.addSite(SHIP + i, 2);
    }
    mesh.settle();
    mesh.leaves = site -> site.startsWith(SHIP);
    mesh.simulation.run(ofMinutes(2));
    assertThat(mesh.outside("hq")).allSatisfy(node -> assertThat(node.view().members()).hasSize(5));
    assertThat(mesh.bytesPerSecond("ship1", ofMinutes(3))).isLessThan(BUDGET_BYTES_PER_SECOND);
    assertThat(mesh.falseDeaths).isEmpty();

    List<SimNode> speaker = List.of(mesh.inside("ship1").get(0));
    speaker.forEach(mesh.simulation::crash);
    mesh.await(
        "the office knows", ofSeconds(30), () -> allSee(mesh.inside("hq"), speaker, Status.DEAD));
    loadModel(mesh.inside("ship1").get(0));
    loadModel(mesh.inside("hq").get(2));
    mesh.simulation.run(ofSeconds(3));
    assertThat(mesh.inside("hq")).allSatisfy(node -> assertThat(node.view().models()).hasSize(2));
    assertThat(mesh.inside("ship2"))
        .allSatisfy(node -> assertThat(node.view().models()).hasSize(1));

    List<SimNode> ship = mesh.inside("ship2");
    mesh.uplink("ship2").loss(1);
    mesh.await(
        "the outage",
        ofSeconds(90),
        () ->
            allSee(mesh.inside("hq"), ship, Status.DEAD)
                && allSee(ship, mesh.inside("hq"), Status.DEAD));
    mesh.uplink("ship2").loss(0);
    mesh.await(
        "the return",
        ofSeconds(30),
        () ->
            allSee(mesh.inside("hq"), ship, Status.ALIVE)
                && allSee(ship, mesh.inside("hq"), Status.ALIVE));
  }

  private static SitesMesh shipAnd(long seed, int own, int sites, int nodesEach) {
    SitesMesh mesh = new SitesMesh(seed);
    mesh.meter(SHIP);
    for (int i = 0; i < sites; i++) {
      mesh.addSite("s" + i, nodesEach);
    }
    mesh.addSite(SHIP, own);
    mesh.settle();
    // Vary the phase of the heartbeats.
    mesh.simulation.run(ofSeconds(seed * 5 % 12));
    return mesh;
  }

  private static void cutAndHeal(SitesMesh mesh, String site) {
    mesh.uplink(site).loss(1);
    awaitOutage(mesh, site);
    assertThat(mesh.bytesPerSecond(site, ofMinutes(3))).isLessThan(BUDGET_BYTES_PER_SECOND);
    assertThat(mesh.falseDeaths).allMatch(death -> death.contains(site + "-"));

    mesh.uplink(site).loss(0);
    mesh.awaitAgreement(ofSeconds(30));
    mesh.await(
        "all are reachable",
        ofSeconds(15),
        () ->
            mesh.simulation.running().stream()
                .flatMap(node -> node.view().members().values().stream())
                .allMatch(member -> member.reachability().equals(Reachability.DIRECT)));
  }

  private static void awaitOutage(SitesMesh mesh, String site) {
    List<SimNode> inside = mesh.inside(site);
    List<SimNode> outside = mesh.outside(site);
    mesh.await(
        "both sides notice the outage",
        ofSeconds(90),
        () -> allSee(inside, outside, Status.DEAD) && allSee(outside, inside, Status.DEAD));
  }

  private static void loadModel(SimNode node) {
    NodeState state = Simulation.stateOf(node.host());
    Residency model = new Residency("digits", 1, "0".repeat(64), Residency.State.READY);
    node.publish(new NodeState(state.mesh(), state.api(), state.labels(), List.of(model)));
  }
}
