// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.UsageCounts;
import io.rhizome.node.mesh.link.ClosedLinks;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.RelayViews;
import io.rhizome.node.policy.access.TestPolicy;
import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.v1.SiteLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SiteAccountsTest {
  private static final long GB = 1_000_000_000;
  private static final long SECOND = 1_000_000_000;
  private static final List<String> SITES = List.of("ship", "ship", "port", "office", "");
  private static final List<NodeId> IDS =
      IntStream.range(0, SITES.size())
          .mapToObj(i -> NodeId.ofPublicKey(new byte[] {(byte) i}))
          .toList();
  private static final MembershipView ALONE = new MembershipView(IDS.get(0), 1, new TreeMap<>());

  private final TestPolicy policy = new TestPolicy(0);
  private final Path directory;
  private Instant now = Instant.parse("2026-12-25T12:00:00Z");
  private String voterSite = "office";

  SiteAccountsTest(@TempDir Path directory) {
    this.directory = directory;
    policy.put(
        "Site",
        "ship",
        """
        {"pricePerHour": 4, "powerBudgetWatts": 300,
         "priceWindows": [{"start": "22:00", "duration": "8h", "pricePerHour": 1}],
         "links": [{"to": "port", "pricePerGb": 2, "monthlyCapGb": 10,
                    "expectedOutages": [{"start": "00:05", "duration": "10m"}]}]}
        """);
  }

  private final class Host {
    final NodeId id;
    final LinkTraffic traffic;
    final SiteAccounts accounts;

    Host(int number) {
      id = IDS.get(number);
      traffic =
          new LinkTraffic(
              SITES.get(number),
              peer -> IDS.contains(peer) ? SITES.get(IDS.indexOf(peer)) : voterSite);
      accounts =
          new SiteAccounts(
              id,
              new LinkProfiles(() -> new MembershipView(id, 0, new TreeMap<>()), traffic),
              policy.store(),
              StateDirectory.open(directory.resolve("node-" + number)),
              () -> now);
    }

    void send(int to, long gigabytes) {
      traffic.to(IDS.get(to)).orElseThrow().sentBytes().add(gigabytes * GB);
      accounts.sample(2 * SECOND);
    }

    void tell(Host other) {
      other.accounts.merge(id, accounts.countsFor(other.id));
    }

    SiteFacts.Link link() {
      return Objects.requireNonNull(accounts.facts("ship").links().get("port"));
    }

    long remainingGb() {
      return link().remainingBytes() / GB;
    }
  }

  @Test
  void sumsTheNodesOfASiteOnceAndTellsOtherSites() {
    Host first = new Host(0);
    Host second = new Host(1);
    Host office = new Host(3);
    first.send(2, 3);
    second.send(2, 4);
    first.tell(second);
    first.tell(second);
    second.tell(office);
    first.tell(office);
    assertThat(second.remainingGb()).isEqualTo(3);
    assertThat(office.remainingGb()).isEqualTo(3);
    assertThat(second.accounts.countsFor(office.id).getCountsList()).hasSize(1);
  }

  @Test
  void aThirdSiteLearnsThatALinkIsSpent() {
    Host ship = new Host(0);
    Host office = new Host(3);
    Member aboard = RelayViews.member(0, "ship");
    Member ashore = RelayViews.member(2, "port");
    ship.send(2, 10);
    ship.tell(office);

    ClosedLinks closed = office.accounts.closedLinks(RelayViews.view(aboard, ashore));
    assertThat(closed.between(ashore, aboard)).isEqualTo(LinkState.CAP_SPENT);
    assertThat(closed.between(aboard, RelayViews.member(3, "office"))).isEqualTo(LinkState.OPEN);
  }

  @Test
  void doesNotAddTheCountsOfBothEnds() {
    Host ship = new Host(0);
    Host port = new Host(2);
    ship.send(2, 3);
    port.send(0, 4);
    port.tell(ship);
    assertThat(ship.remainingGb()).isEqualTo(6);
  }

  @Test
  void avoidsASpentLinkUntilTheNextMonth() {
    Host ship = new Host(0);
    ship.send(2, 9);
    assertThat(ship.accounts.avoidedLinks()).isEmpty();
    ship.send(2, 1);
    assertThat(ship.accounts.avoidedLinks()).containsEntry("port", LinkState.CAP_SPENT);
    UsageCounts december = ship.accounts.countsFor(IDS.get(1));
    now = Instant.parse("2027-01-01T00:00:00Z");
    ship.send(2, 1);
    ship.accounts.merge(IDS.get(1), december);
    assertThat(ship.remainingGb()).isEqualTo(9);
    assertThat(ship.accounts.avoidedLinks()).isEmpty();
  }

  @Test
  void keepsTheCountOverARestartWithAWrongDateButNotForNextYear() {
    Host before = new Host(0);
    before.send(2, 3);
    before.accounts.save();
    now = Instant.EPOCH;
    Host after = new Host(0);
    after.send(2, 1);
    now = Instant.parse("2026-12-26T12:00:00Z");
    after.send(2, 2);
    assertThat(after.remainingGb()).isEqualTo(5);
    now = Instant.parse("2027-12-01T12:00:00Z");
    assertThat(new Host(0).remainingGb()).isEqualTo(10);
  }

  @Test
  void aClockThatIsYearsAheadLeavesTheCountOfTheTrueMonth() {
    Host host = new Host(0);
    host.send(2, 3);
    now = Instant.parse("2029-12-25T12:00:00Z");
    host.send(2, 1);
    host.accounts.save();

    now = Instant.parse("2026-12-25T13:00:00Z");
    assertThat(new Host(0).remainingGb()).isEqualTo(7);
  }

  @Test
  void recoversADamagedFileFromAPeer() throws IOException {
    Host before = new Host(0);
    Host peer = new Host(1);
    before.send(2, 3);
    before.tell(peer);
    before.accounts.save();
    Files.writeString(directory.resolve("node-0/month-12.txt"), "counts {");
    Host after = new Host(0);
    peer.tell(after);
    after.send(2, 1);
    assertThat(after.remainingGb()).isEqualTo(6);
  }

  @Test
  void boundsTheNumberAndSumOfCounts() {
    UsageCounts.Builder many = UsageCounts.newBuilder().setMonth("2026-12");
    for (int i = 0; i < 2 * MonthlyUsage.MAX_COUNTS; i++) {
      many.addCountsBuilder()
          .setSite("ship")
          .setTo("port")
          .setNode("n" + i)
          .setBytes(Long.MAX_VALUE);
    }
    Host ship = new Host(0);
    ship.accounts.merge(IDS.get(1), many.build());
    assertThat(ship.accounts.countsFor(IDS.get(1)).getCountsCount())
        .isEqualTo(MonthlyUsage.MAX_COUNTS);
    assertThat(ship.remainingGb()).isZero();
  }

  @ParameterizedTest
  @CsvSource({
    "21:59,4,false,false",
    "23:49,1,false,false",
    "23:50,1,true,false",
    "00:05,1,true,true",
    "00:15,1,false,false",
    "06:00,4,false,false"
  })
  void followsTheTimeOfDay(String time, double price, boolean outageExpected, boolean avoided) {
    now = Instant.parse("2026-12-25T" + time + ":00Z");
    Host port = new Host(2);
    assertThat(port.accounts.facts("ship").pricePerHour()).isEqualTo(price);
    assertThat(port.link().outageExpected()).isEqualTo(outageExpected);
    assertThat(port.accounts.avoidedLinks().containsKey("ship")).isEqualTo(avoided);
  }

  @Test
  void chargesEachByteAtThePriceOfItsTime() {
    Host ship = new Host(0);
    ship.send(2, 4);
    policy.put("Site", "port", "{\"links\":[{\"to\":\"ship\",\"pricePerGb\":5}]}");
    ship.send(2, 2);
    SiteLink link = ship.accounts.links(ALONE).get(0);
    assertThat(link.getCost()).isEqualTo(18);
    assertThat(link.getBytesPerSecond()).isEqualTo(GB);
    assertThat(link.getPeakBytesPerSecond()).isEqualTo(2 * GB);
  }

  @Test
  void storesAndExchangesNothingForFreeLinks() {
    Host ship = new Host(0);
    ship.send(3, 1);
    ship.accounts.save();
    assertThat(directory).isEmptyDirectory();
    assertThat(ship.accounts.countsFor(IDS.get(1)).getCountsList()).isEmpty();
    assertThat(ship.accounts.facts("office")).isEqualTo(SiteFacts.NONE);
  }

  @Test
  void countsGossipWithOtherSitesOnly() {
    Host ship = new Host(0);
    GossipTraffic gossip = new GossipTraffic(ship.traffic, () -> ALONE);
    for (int peer : List.of(1, 2, 4)) {
      Endpoint address = new Endpoint("127.0.0.1", peer);
      gossip.onReceived(IDS.get(peer), address, 70);
      gossip.onSent(address, 50);
    }
    assertThat(ship.accounts.links(ALONE))
        .singleElement()
        .returns(50L, SiteLink::getSentBytes)
        .returns(70L, SiteLink::getReceivedBytes);
  }

  @Test
  void theCapOfAnUplinkCountsAllDestinationsAndEverySiteAvoidsIt() {
    policy.put("Site", "ship", "{\"uplink\": {\"pricePerGb\": 2, \"monthlyCapGb\": 10}}");
    Host ship = new Host(0);
    Host office = new Host(3);
    ship.send(2, 6);
    ship.send(3, 3);
    assertThat(ship.accounts.avoidedLinks()).isEmpty();
    assertThat(ship.accounts.linkTo("office")).isEqualTo(new SiteFacts.Link(2, GB, false));

    ship.send(3, 1);
    ship.tell(office);
    assertThat(ship.accounts.avoidedLinks()).isEqualTo(Map.of("*", LinkState.CAP_SPENT));
    assertThat(office.accounts.avoidedLinks()).isEqualTo(Map.of("ship", LinkState.CAP_SPENT));
    assertThat(ship.accounts.links(ALONE))
        .extracting(link -> link.getTo() + " " + link.getMonthCost() + " " + link.getState())
        .containsExactly("* 20.0 CAP_SPENT", "office 8.0 CAP_SPENT", "port 12.0 CAP_SPENT");
  }

  @Test
  void aLeafGetsNoCountsOfOtherLeaves() {
    UsageCounts.Builder fleet = UsageCounts.newBuilder().setMonth("2026-12");
    for (String leaf : List.of("ship", "ship2", "ship3", "ship4")) {
      policy.put("Site", leaf, "{\"links\": [{\"to\": \"office\", \"monthlyCapGb\": 10}]}");
      fleet.addCountsBuilder().setSite(leaf).setTo("office").setBytes(GB);
    }
    Host office = new Host(3);
    office.accounts.merge(IDS.get(2), fleet.build());

    assertThat(office.accounts.countsFor(IDS.get(0)).getCountsList())
        .extracting(count -> count.getSite())
        .containsExactly("ship");
    assertThat(office.accounts.countsFor(IDS.get(2)).getCountsList()).hasSize(4);
    assertThat(office.accounts.mayCall(IDS.get(0))).isFalse();
  }

  /**
   * Threat model: an enrolled node cannot "at a leaf, report traffic on a link that does not end at
   * its site".
   */
  @Test
  void aLeafSpendsOnlyTheCapsOfItsOwnLinks() {
    UsageCounts.Builder claimed = UsageCounts.newBuilder().setMonth("2026-12");
    for (String leaf : List.of("ship", "ship2", "ship3", "ship4")) {
      policy.put("Site", leaf, "{\"links\": [{\"to\": \"office\", \"monthlyCapGb\": 10}]}");
      claimed.addCountsBuilder().setSite(leaf).setTo("office").setBytes(10 * GB);
      claimed
          .addCountsBuilder()
          .setSite("office")
          .setTo(leaf)
          .setNode(IDS.get(3).toString())
          .setBytes(10 * GB);
    }
    Host office = new Host(3);

    office.accounts.merge(IDS.get(0), claimed.build());

    assertThat(office.accounts.countsFor(IDS.get(2)).getCountsList())
        .extracting(count -> count.getSite() + " " + count.getTo())
        .containsExactly("ship office");
  }

  @Test
  void aSiteBecomesALeafOnlyOnceItHasHandedOverItsVote() {
    for (String leaf : List.of("ship", "ship2", "ship3", "ship4")) {
      policy.put("Site", leaf, "{\"uplink\": {\"pricePerGb\": 8}}");
    }
    voterSite = "ship2";
    SiteAccounts accounts = new Host(3).accounts;
    assertThat(accounts.isLeaf("ship2")).isFalse();
    assertThat(accounts.isInFleet("ship2")).isTrue();

    voterSite = "office";
    accounts.sample(SECOND);

    assertThat(accounts.isLeaf("ship2")).isTrue();
  }
}
