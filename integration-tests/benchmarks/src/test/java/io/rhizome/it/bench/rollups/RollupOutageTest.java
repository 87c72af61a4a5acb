// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.rollups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.protocol.reports.App;
import io.rhizome.node.protocol.reports.OpenMinute;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.v1.EventQuery;
import io.rhizome.v1.MeshEvent;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportGap;
import io.rhizome.v1.ReportQuery;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RollupOutageTest {
  private static final Duration ARRIVAL = Duration.ofSeconds(30);
  private static final ReportQuery ALL =
      ReportQuery.newBuilder()
          .setFromMillis(RollupSimulation.START_MILLIS)
          .setStepMinutes(1)
          .setBySite(true)
          .build();

  /** The requests that the nodes have put into their reports, by site and minute. */
  private final Map<String, Long> sent = new TreeMap<>();

  private RollupSimulation mesh = start(1);

  private RollupSimulation start(long seed) {
    RollupSimulation started = new RollupSimulation(seed);
    started.addNodes("paris", "eu", 4);
    started.addNodes("rome", "eu", 3);
    started.addNodes("ship", "eu", 2);
    started.addNodes("tokyo", "asia", 1);
    sent.clear();
    started.setLoad((node, minute) -> {
      // Each node sends another power of two, so that no loss can hide behind a doubling.
      int requests = 1 << (node.name().charAt(node.name().length() - 1) - '0');
      for (int i = 0; i < requests; i++) {
        minute.add(new OpenMinute.Ended(new App("", App.NO_KEY, ""), "m", "", 1_000_000));
      }
      sent.merge(
          node.site() + "@" + (Minutes.of(started.nowMillis()) - 1), (long) requests, Long::sum);
    });
    return started;
  }

  private void minutes(int count) {
    mesh.run(Duration.ofMinutes(count));
  }

  private Map<String, Long> counted(String at) {
    Map<String, Long> counted = new HashMap<>();
    mesh.read(at, ALL)
        .getReportsList()
        .forEach(report ->
            counted.put(
                report.getSite() + "@" + report.getMinute(),
                ReportSum.allModels(report).getSucceeded()));
    return counted;
  }

  private List<MeshEvent> events(String at, String kind) {
    return mesh.read(at, EventQuery.newBuilder().setKind(kind).build()).getEventsList();
  }

  @Test
  void noMinuteOrEventIsMissingOrDoubledAfterASiteWasCut() {
    mesh.run(ARRIVAL.plusMinutes(8));
    mesh.setCut("ship", true);
    minutes(2);
    mesh.record("ship-1", "test", "during the outage");
    minutes(3);

    assertThat(mesh.read("tokyo-1", ALL).getMissingList())
        .extracting(
            ReportGap::getSite,
            gap -> gap.getToMillis() - gap.getFromMillis(),
            ReportGap::getReason)
        .containsExactly(tuple("ship", 5 * Minutes.MILLIS, "the site is away"));
    assertThat(mesh.read("ship-1", ALL).getMissingList())
        .extracting(ReportGap::getSite)
        .containsOnly("paris", "rome", "tokyo");

    mesh.setCut("ship", false);
    minutes(2);

    for (String at : List.of("paris-1", "ship-2", "tokyo-1")) {
      assertThat(counted(at)).isEqualTo(sent);
      assertThat(mesh.read(at, ALL).getMissingList()).isEmpty();
      assertThat(events(at, ""))
          .extracting(event -> event.getKind() + " " + event.getSubject())
          .containsExactlyInAnyOrder(
              "node-died ship-1",
              "node-died ship-2",
              "site-away ship",
              "site-cut-off ship",
              "test ship-1",
              "site-returned ship",
              "node-returned ship-1",
              "node-returned ship-2",
              "site-reconnected ship");
    }
  }

  @Test
  @Tag("slow")
  void everyRequestCountsOnceThroughRandomFaults() {
    List<String> names =
        List.of(
            "paris-1", "paris-2", "paris-3", "paris-4", "rome-1", "rome-2", "ship-1", "tokyo-1");
    for (long seed = 1; seed <= 8; seed++) {
      mesh = start(seed);
      mesh.setLoss(0.1);
      Random random = new Random(seed);
      for (int fault = 0; fault < 8; fault++) {
        String node = names.get(random.nextInt(names.size()));
        String site = List.of("paris", "rome", "ship", "tokyo").get(random.nextInt(4));
        mesh.record(node, "test", "event " + fault);
        mesh.run(Duration.ofSeconds(2 + random.nextInt(60)));
        mesh.kill(node);
        mesh.setCut(site, true);
        mesh.run(Duration.ofSeconds(random.nextInt(200)));
        mesh.restart(node);
        mesh.run(Duration.ofSeconds(random.nextInt(60)));
        mesh.setCut(site, false);
      }
      mesh.setLoss(0);
      mesh.run(
          Duration.ofMillis(Math.floorMod(-mesh.nowMillis(), Minutes.MILLIS))
              .plus(ARRIVAL)
              .plusMinutes(2));

      for (String at : names) {
        assertThat(counted(at)).as("seed %d at %s", seed, at).isEqualTo(sent);
        assertThat(events(at, "test")).as("seed %d at %s", seed, at).hasSize(8);
      }
    }
  }

  @Test
  void theHistoryOfADeadSiteOutlivesOneKeeperAfterAnother() {
    mesh.run(ARRIVAL.plusMinutes(3));
    // The only other copy of tokyo's history is at the ship, so the two must not die at once.
    assertThat(mesh.ownersAt("paris-1").keepersOf("asia"))
        .extracting(ReportingNode::site)
        .containsExactly("tokyo", "ship");
    mesh.kill("tokyo-1");
    minutes(1);
    List.of("ship-1", "ship-2").forEach(mesh::kill);
    minutes(1);
    String survivor = mesh.ownersAt("paris-1").regionOrder("eu").get(6).name();
    for (int i = 0; i < 3; i++) {
      mesh.kill(mesh.ownersAt(survivor).ofRegion("eu").get(0).name());
      minutes(1);
    }

    assertThat(counted(survivor)).isEqualTo(sent);
    assertThat(mesh.read(survivor, ALL).getMissingList()).anyMatch(gap -> gap.getNodesCount() > 0);
  }

  @Test
  void nodesThatJoinAreNotMissedBeforeAndKeepTheReportsOfADeadNode() {
    mesh.run(ARRIVAL.plusMinutes(2));
    mesh.kill("ship-1");
    minutes(1);
    mesh.addNodes("ship", "eu", 3);
    minutes(2);

    assertThat(counted("rome-1")).isEqualTo(sent);
    for (ReportingNode owner : mesh.ownersAt("rome-1").ofSite("ship")) {
      ReportAnswer ship = mesh.read(owner.name(), ALL.toBuilder().setSite("ship").build());
      assertThat(ship.getMissingList())
          .allMatch(gap -> gap.getNodesList().equals(List.of("ship-1")));
      assertThat(ship.getTotal().getNodeMinutes()).isEqualTo(2 + 5 + 3 * 2);
    }
  }

  @Test
  void nodesWithFullDisksGoOnReportingAndLoseNothingInACrash() {
    List<String> paris = List.of("paris-1", "paris-2", "paris-3", "paris-4");
    mesh.run(ARRIVAL.plusMinutes(2));
    paris.forEach(node -> mesh.setDiskFull(node, true));
    minutes(3);
    assertThat(counted("paris-1")).isEqualTo(sent);

    paris.forEach(node -> mesh.setDiskFull(node, false));
    minutes(1);
    paris.forEach(mesh::kill);
    paris.forEach(mesh::restart);
    mesh.setCut("paris", true);
    minutes(1);

    sent.keySet().removeIf(key -> !key.startsWith("paris"));
    assertThat(counted("paris-1")).containsAllEntriesOf(sent);
  }

  @Test
  void aBacklogCrossesAPricedLinkOldestFirstAtAKilobyteASecond() {
    mesh.setPriced("ship");
    mesh.setCut("ship", true);
    mesh.run(ARRIVAL.plusHours(4));
    mesh.setCut("ship", false);
    long before = mesh.bytesAcross("ship");
    mesh.run(Duration.ofSeconds(14));

    assertThat(mesh.read("paris-1", ALL.toBuilder().setRegion("eu").build()).getMissingList())
        .singleElement()
        .matches(gap ->
            gap.getFromMillis() > RollupSimulation.START_MILLIS
                && gap.getToMillis() > mesh.nowMillis() - Minutes.MILLIS);
    assertThat(mesh.bytesAcross("ship") - before).isLessThan(12_000);

    mesh.run(Duration.ofSeconds(46));
    assertThat(
            mesh.read(
                    "paris-1",
                    ALL.toBuilder().setToMillis(mesh.nowMillis() - 2 * Minutes.MILLIS).build())
                .getMissingList())
        .isEmpty();
  }

  @Test
  void aNodeThatDiesTwiceWithinMinutesHasTwoEvents() {
    minutes(1);
    for (int i = 0; i < 2; i++) {
      mesh.kill("rome-3");
      mesh.run(Duration.ofSeconds(20));
      mesh.restart("rome-3");
      mesh.run(Duration.ofSeconds(20));
    }
    minutes(2);

    assertThat(events("ship-1", "node"))
        .extracting(MeshEvent::getKind)
        .containsExactly("node-died", "node-returned", "node-died", "node-returned");
  }

  @Test
  void badQueriesNameTheValueAndTheRemedy() {
    minutes(1);

    assertThatThrownBy(() -> mesh.read("rome-1", ReportQuery.newBuilder().setRegion("us").build()))
        .hasMessage("no node is in region 'us'; the mesh has asia, eu");
    assertThatThrownBy(
            () -> mesh.read("rome-1", ALL.toBuilder().setSite("rome").setRegion("eu").build()))
        .hasMessageContaining("give only one");
    assertThatThrownBy(
            () -> mesh.read("rome-1", ALL.toBuilder().setFromMillis(Long.MAX_VALUE).build()))
        .hasMessageContaining("give an earlier start");
    assertThatThrownBy(() -> mesh.read("rome-1", EventQuery.newBuilder().setToMillis(5).build()))
        .hasMessageContaining("a week long");
    assertThat(
            mesh.read(
                    "rome-1", ALL.toBuilder().setFromMillis(1).setToMillis(Long.MAX_VALUE).build())
                .getStepMinutes())
        .isEqualTo(21);
  }
}
