// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.experiment.swarm;

import static io.rhizome.simulator.experiment.swarm.SimulatedSwarm.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.simulator.experiment.swarm.SimulatedSwarm.Site;
import io.rhizome.simulator.swarm.SwarmMember;
import io.rhizome.simulator.swarm.SwarmMember.Conduct;
import io.rhizome.store.Chunker;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Small swarms in virtual time. Unless stated, 33 MB cross uplinks of 20 Mbit/s. */
@Tag("slow")
class DownloadSimulationTest {
  private static final long WIDE = 20_000_000;
  private static final int CHUNKS = 30;

  private final Site a = new Site("a", WIDE, 10);
  private final Site b = new Site("b", WIDE, 40);
  private final Site c = new Site("c", WIDE, 120);

  static LongStream seeds() {
    return LongStream.rangeClosed(1, 5);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void sendsAboutOneCopyAcrossEachUplinkAndBuildsLittleQueue(long seed) {
    SimulatedSwarm swarm = new SimulatedSwarm(seed, CHUNKS);
    swarm.holder(a);
    List<SwarmMember> fetchers = fetch(swarm, a, b, b, c, c);

    double seconds = swarm.finish();

    assertThat(fetchers).allMatch(node -> node.complete);
    assertThat(seconds).isLessThan(1.45 * lineSeconds(swarm, a));
    assertThat(swarm.copies(a.out)).isLessThan(1.15);
    assertThat(swarm.copies(b.in)).isLessThan(1.1);
    assertThat(swarm.copies(c.in)).isLessThan(1.1);
    assertThat(a.out.p95WaitNanos()).isLessThan(SECOND / 12);
  }

  @Test
  void doesNotMistakeBusyProcessorsForAThinLink() {
    SimulatedSwarm swarm = new SimulatedSwarm(1, CHUNKS);
    swarm.holder(a).nanosPerMessage = SECOND / 50;
    fetch(swarm, a, b, b, c, c).forEach(node -> node.nanosPerMessage = SECOND / 50);

    assertThat(swarm.finish()).isLessThan(3 * lineSeconds(swarm, a));
  }

  @Test
  void fillsAThinLinkWithoutFillingItsQueue() {
    SimulatedSwarm swarm = new SimulatedSwarm(1, 1);
    Site thin = new Site("thin", 64_000, 390);
    swarm.holder(a);
    SwarmMember node = swarm.node(thin).fetch();

    assertThat(swarm.finish()).isLessThan(1.15 * lineSeconds(swarm, thin));

    assertThat(node.complete).isTrue();
    assertThat(swarm.copies(thin.in)).isEqualTo(1);
    assertThat(thin.in.p95WaitNanos()).isLessThan(SECOND);
  }

  @Test
  void aSiteBehindAThinLinkFetchesOneCopy() {
    SimulatedSwarm swarm = new SimulatedSwarm(1, 3);
    Site thin = new Site("thin", 64_000, 390);
    swarm.holder(a);
    List<SwarmMember> fetchers = fetch(swarm, thin, thin);

    swarm.finish();

    assertThat(fetchers).allMatch(node -> node.complete);
    assertThat(swarm.copies(thin.in)).isLessThan(1.05);
  }

  @Test
  void aWideSourceSendsChunksAgainIfTheOtherSitesAreSlowToPassThemOn() {
    SimulatedSwarm swarm = new SimulatedSwarm(1, CHUNKS);
    swarm.holder(new Site("cloud", 10 * WIDE, 5));
    SwarmMember slow = swarm.node(new Site("slow", WIDE / 40, 10)).fetch();
    swarm.runUntil(() -> slow.have.cardinality() == CHUNKS / 2);
    long began = swarm.time.nowNanos();
    SwarmMember fast = swarm.node(b).fetch();

    swarm.runUntil(() -> fast.complete);

    assertThat((swarm.time.nowNanos() - began) / 1e9).isLessThan(1.5 * lineSeconds(swarm, b));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void finishesIfTheSourceDiesOnceEveryChunkHasLeftIt(long seed) {
    SimulatedSwarm swarm = new SimulatedSwarm(seed, CHUNKS);
    SwarmMember source = swarm.holder(a);
    List<SwarmMember> fetchers = fetch(swarm, b, b, c, c);
    swarm.runUntil(() ->
        fetchers.stream().flatMap(node -> node.have.stream().boxed()).distinct().count() == CHUNKS);

    source.kill();
    swarm.finish();

    assertThat(fetchers).allMatch(node -> node.complete);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void aNodeThatRestartsAtHalfFetchesFewChunksTwice(long seed) {
    SimulatedSwarm swarm = new SimulatedSwarm(seed, CHUNKS);
    swarm.holder(a);
    List<SwarmMember> fetchers = fetch(swarm, a, b, b, c, c);
    SwarmMember victim = fetchers.get(1);
    swarm.runUntil(() -> victim.have.cardinality() >= CHUNKS / 2);

    victim.kill();
    swarm.events.at(swarm.time.nowNanos() + 2 * SECOND, victim::fetch);
    swarm.runUntil(() -> fetchers.stream().allMatch(node -> node.complete));

    assertThat(victim.receivedBytes).isLessThan(swarm.index.bytes() + 4L * Chunker.TARGET_BYTES);
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void peersThatDieStallOrSendWrongBytesCostOnlyTheirChunks(long seed) {
    SimulatedSwarm swarm = new SimulatedSwarm(seed, CHUNKS);
    swarm.holder(a);
    swarm.holder(b).conduct = Conduct.SENDS_WRONG_BYTES;
    swarm.holder(c).conduct = Conduct.SILENT;
    SwarmMember mortal = swarm.node(c).fetch();
    List<SwarmMember> fetchers = fetch(swarm, b, b, c, c);
    swarm.events.at(12 * SECOND, mortal::kill);

    assertThat(swarm.finish()).isLessThan(60);

    assertThat(fetchers).allMatch(node -> node.complete);
    assertThat(fetchers).allMatch(node -> node.receivedBytes < 1.25 * swarm.index.bytes());
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("seeds")
  void aSiteStopsWaitingForANodeThatOnlyClaimsToFetch(long seed) {
    SimulatedSwarm swarm = new SimulatedSwarm(seed, CHUNKS);
    swarm.holder(a);
    swarm.node(b).conduct = Conduct.CLAIMS_TO_FETCH;
    List<SwarmMember> fetchers = fetch(swarm, b, b);

    assertThat(swarm.finish()).isLessThan(80);
    assertThat(fetchers).allMatch(node -> node.complete);
    assertThat(swarm.copies(b.in)).isLessThan(1.15);
  }

  @ParameterizedTest(name = "{0}")
  @EnumSource(names = {"FROZEN", "DISK_FULL", "CUT_OFF", "SILENT", "TRICKLES"})
  void aNodeOfTheSiteThatStopsDeliveringHoldsTheOthersUpOnlyBriefly(Conduct conduct) {
    for (long seed = 1; seed <= 3; seed++) {
      Site site = new Site("priced", WIDE, 40);
      site.price = 8;
      SimulatedSwarm swarm = new SimulatedSwarm(seed, CHUNKS);
      swarm.holder(new Site("source", WIDE, 10));
      SwarmMember failing = swarm.node(site).fetch();
      swarm.runUntil(() -> failing.have.cardinality() >= 2);
      failing.conduct = conduct;
      List<SwarmMember> fetchers = fetch(swarm, site, site);

      swarm.runUntil(() -> fetchers.stream().noneMatch(SwarmMember::isFetching));

      assertThat(fetchers).as("seed %d", seed).allMatch(node -> node.complete);
      assertThat(swarm.time.nowNanos() / SECOND).as("seed %d", seed).isLessThan(150);
      assertThat(site.in.payloadBytes - failing.receivedBytes)
          .as("seed %d", seed)
          .isLessThan((long) (1.2 * swarm.index.bytes()));
    }
  }

  @Test
  void aNodeThatGivesUpItsClaimsOneByOneDoesNotSetThePace() {
    SimulatedSwarm swarm = new SimulatedSwarm(1, CHUNKS);
    swarm.holder(a);
    swarm.node(b).conduct = Conduct.RENEWS_CLAIMS;
    List<SwarmMember> fetchers = fetch(swarm, b, b);

    assertThat(swarm.finish()).isLessThan(120);
    assertThat(fetchers).allMatch(node -> node.complete);
    assertThat(swarm.copies(b.in)).isLessThan(1.15);
  }

  @ParameterizedTest(name = "price {0}")
  @CsvSource({"0", "8"})
  void tricklingHoldersOfTheSiteCannotPassAChunkAmongThemselves(double price) {
    SimulatedSwarm swarm = new SimulatedSwarm(1, 2);
    a.price = price;
    swarm.holder(a);
    for (int i = 0; i < 5; i++) {
      swarm.holder(b).conduct = Conduct.TRICKLES;
    }
    SwarmMember node = swarm.node(b).fetch();

    assertThat(swarm.finish()).isLessThan(120);
    assertThat(node.complete).isTrue();
  }

  @Test
  void aThinLinkCarriesOneCopyBesideANodeThatRenewsItsClaims() {
    SimulatedSwarm swarm = new SimulatedSwarm(1, 20);
    Site thin = new Site("thin", 512_000, 100);
    swarm.holder(a);
    swarm.node(thin).conduct = Conduct.RENEWS_CLAIMS;
    List<SwarmMember> fetchers = fetch(swarm, thin, thin, thin);

    assertThat(swarm.finish()).isLessThan(lineSeconds(swarm, thin) + 240);
    assertThat(fetchers).allMatch(node -> node.complete);
    assertThat(swarm.copies(thin.in)).isLessThan(1.1);
  }

  @Test
  void aLargeSiteKeepsWaitingForItsHonestNodesOnAThinLink() {
    SimulatedSwarm swarm = new SimulatedSwarm(1, 16);
    Site thin = new Site("thin", 256_000, 300);
    swarm.holder(a);
    List<SwarmMember> fetchers = fetch(swarm, thin, thin, thin, thin, thin, thin, thin, thin);

    swarm.finish();

    assertThat(fetchers).allMatch(node -> node.complete);
    assertThat(swarm.copies(thin.in)).isLessThan(1.1);
  }

  @Test
  void failsIfOnlyANodeThatClaimsToFetchIsLeft() {
    SimulatedSwarm swarm = new SimulatedSwarm(1, CHUNKS);
    swarm.node(b).conduct = Conduct.CLAIMS_TO_FETCH;
    SwarmMember node = swarm.node(b).fetch();

    assertThat(swarm.finish()).isLessThan(420);
    assertThat(node.failure).isNotEmpty();
  }

  @ParameterizedTest(name = "{0} in site {1}")
  @CsvSource({"SILENT, b, 60", "TRICKLES, b, 120", "TRICKLES, c, 70"})
  void takesChunksElsewhereIfAHolderNeverDelivers(Conduct conduct, String site, int seconds) {
    SimulatedSwarm swarm = new SimulatedSwarm(1, CHUNKS);
    swarm.holder(a);
    swarm.holder(site.equals("b") ? b : c).conduct = conduct;
    SwarmMember node = swarm.node(b).fetch();

    assertThat(swarm.finish()).isLessThan(seconds);
    assertThat(node.complete).isTrue();
  }

  @Test
  void waitsOutAnOutageAndKeepsItsProgress() {
    SimulatedSwarm swarm = new SimulatedSwarm(1, CHUNKS);
    swarm.holder(a);
    List<SwarmMember> fetchers = fetch(swarm, b, b);
    swarm.events.at(6 * SECOND, () -> b.cut = true);
    swarm.events.at(50 * SECOND, () -> b.cut = false);

    swarm.finish();

    assertThat(fetchers).allMatch(node -> node.complete);
    assertThat(swarm.copies(b.in)).isLessThan(1.1);
  }

  @Test
  void failsOnceTheOnlyHolderHasBeenGoneForLong() {
    SimulatedSwarm swarm = new SimulatedSwarm(1, CHUNKS);
    SwarmMember source = swarm.holder(a);
    List<SwarmMember> fetchers = fetch(swarm, b, b, c);
    swarm.events.at(5 * SECOND, source::kill);

    assertThat(swarm.finish()).isBetween(90.0, 120.0);

    assertThat(fetchers).allMatch(node -> node.failure.contains(source.id.shortName()));
  }

  @Test
  void takesFromItsSiteWhatANodeThereHasInOtherFiles() {
    SimulatedSwarm swarm = new SimulatedSwarm(1, CHUNKS);
    swarm.holder(a);
    swarm.node(b).have.set(1, CHUNKS);
    SwarmMember node = swarm.node(b).fetch();

    swarm.finish();

    assertThat(node.complete).isTrue();
    assertThat(b.in.payloadBytes).isEqualTo(swarm.index.chunks().get(0).length());
  }

  @Test
  void usesAPricedLinkOnlyIfNoFreeOneLeadsToAHolder() {
    SimulatedSwarm swarm = new SimulatedSwarm(1, CHUNKS);
    a.price = 8;
    SwarmMember dear = swarm.holder(a);
    SwarmMember free = swarm.holder(c);
    SwarmMember node = swarm.node(b).fetch();
    swarm.runUntil(() -> node.have.cardinality() == CHUNKS / 2);
    assertThat(dear.servedBytes).isZero();

    free.kill();
    swarm.finish();

    assertThat(node.complete).isTrue();
  }

  @Test
  void aFastHolderTakesOverTheLastChunkOfASlowOne() {
    SimulatedSwarm swarm = new SimulatedSwarm(1, CHUNKS);
    swarm.holder(new Site("thin", 128_000, 10));
    swarm.holder(a);
    swarm.node(b).fetch();

    assertThat(swarm.finish()).isLessThan(1.2 * lineSeconds(swarm, b));
    assertThat(swarm.copies(b.in)).isEqualTo(1);
  }

  @Test
  void obeysTheRateLimit() {
    SimulatedSwarm swarm = new SimulatedSwarm(1, 10);
    swarm.holder(a);
    SwarmMember node = swarm.node(a);
    node.maxRate = 100_000;
    node.fetch();

    double capped = (double) swarm.index.bytes() / node.maxRate;
    assertThat(swarm.finish()).isBetween(0.99 * capped, 1.05 * capped);
    assertThat(node.complete).isTrue();
  }

  @Test
  void manySitesShareTheWorkOfTheSource() {
    SimulatedSwarm swarm = new SimulatedSwarm(1, 100);
    swarm.holder(a);
    List<SwarmMember> fetchers = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      Site site = new Site("s" + i, WIDE, 10 + 5 * i);
      fetchers.addAll(fetch(swarm, site, site, site));
    }

    double seconds = swarm.finish();

    assertThat(fetchers)
        .allMatch(node -> node.complete && swarm.copies(swarm.siteOf(node).in) < 1.1);
    assertThat(seconds).isLessThan(1.5 * lineSeconds(swarm, a));
  }

  @Test
  void theSameSeedTakesTheSameSteps() {
    List<List<String>> traces = new ArrayList<>();
    for (int run = 0; run < 2; run++) {
      SimulatedSwarm swarm = new SimulatedSwarm(7, 10);
      Site far = new Site("far", WIDE, 40);
      swarm.holder(new Site("near", WIDE, 10));
      fetch(swarm, far, far, new Site("other", WIDE, 20));
      swarm.finish();
      traces.add(swarm.trace);
    }

    assertThat(traces.get(1)).isNotEmpty().isEqualTo(traces.get(0));
  }

  private static List<SwarmMember> fetch(SimulatedSwarm swarm, Site... sites) {
    return List.of(sites).stream().map(site -> swarm.node(site).fetch()).toList();
  }

  private static double lineSeconds(SimulatedSwarm swarm, Site site) {
    return (double) swarm.index.bytes() / site.bytesPerSecond;
  }
}
