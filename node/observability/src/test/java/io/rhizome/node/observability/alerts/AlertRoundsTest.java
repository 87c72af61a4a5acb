// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.protocol.reports.Latencies;
import io.rhizome.v1.AlertInfo;
import io.rhizome.v1.ModelReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class AlertRoundsTest {
  private static final String FULL = "eu firing disk-full b1";
  private static final String FREED = "eu resolved disk-full b1";

  private final Path directory;
  private final AlertMesh mesh;

  AlertRoundsTest(@TempDir Path directory) {
    this.directory = directory;
    mesh = new AlertMesh(directory);
    mesh.apply("Receiver", "eu", "{url: 'http://eu.example', regions: [eu]}");
    mesh.apply("Receiver", "rest", "{url: 'http://rest.example'}");
  }

  private void fillDisk() {
    mesh.shared.add(ProblemKind.DISK_FULL.of("b1", "b", "full", "delete models"));
  }

  private List<String> toldOfDisk() {
    return mesh.told.stream().filter(line -> line.contains("disk-full")).toList();
  }

  @Test
  void theFirstOwnerTellsTheRegionsReceiverOnceAndAgainWhenResolved() {
    fillDisk();
    mesh.run(20);
    assertThat(mesh.list("c1").getAlertsList()).map(AlertInfo::getFiring).containsExactly(false);
    mesh.run(600);
    assertThat(mesh.list("c1").getAlerts(0).getDeliveredToList()).containsExactly("eu");
    mesh.shared.clear();
    mesh.run(600);

    assertThat(mesh.told).containsExactly(FULL, FREED);
    assertThat(mesh.senders).containsOnly(mesh.owner("eu", 0));
    assertThat(mesh.list("c1").getAlertsList()).isEmpty();
    assertThat(mesh.events)
        .containsExactly(
            "alert problems fired: disk-full b1 (warning)",
            "alert problems resolved: disk-full b1 (warning)");
  }

  private void setClocksAhead(int days) {
    for (String node : List.of("a1", "a2", "b1", "b2", "c1", "c2")) {
      mesh.clockErrorMillis.put(node, days * 86_400_000L);
    }
  }

  @Test
  void anAlertResolvesAfterTheClocksWereSetBack() {
    fillDisk();
    mesh.run(60);
    setClocksAhead(1_000);
    mesh.run(10);
    mesh.shared.clear();
    setClocksAhead(0);
    mesh.run(180);

    assertThat(mesh.told).last().isEqualTo(FREED);
    assertThat(mesh.list("c1").getAlertsList()).isEmpty();
  }

  @Test
  void aPendingAlertFiresAfterTheClocksWereSetBack() {
    setClocksAhead(1_000);
    fillDisk();
    mesh.run(10);
    setClocksAhead(0);
    mesh.run(90);

    assertThat(mesh.told).containsExactly(FULL);
  }

  @Test
  void remindersGoOnAfterTheClocksWereSetBack() {
    mesh.apply("Receiver", "eu", "{type: alertmanager, url: 'http://eu.example', regions: [eu]}");
    setClocksAhead(1_000);
    fillDisk();
    mesh.run(60);
    setClocksAhead(0);
    mesh.told.clear();
    mesh.run(590);

    assertThat(mesh.told).hasSize(5).containsOnly(FULL);
  }

  @Test
  void anHeirResolvesAnAlertAfterTheClocksWereSetBack() {
    setClocksAhead(1_000);
    mesh.shared.add(ProblemKind.LINK_CAP.of("c", "b", "spent", "raise it"));
    mesh.run(60);
    mesh.dead.addAll(List.of(mesh.owner("eu", 0), mesh.owner("eu", 1)));
    mesh.shared.clear();
    mesh.run(6);
    setClocksAhead(0);
    mesh.run(300);

    assertThat(mesh.told).containsOnlyOnce("eu firing link-cap c", "eu resolved link-cap c");
  }

  @Test
  void aResolutionFromTheFutureSilencesNoLaterAlert() {
    for (int days : List.of(1_000, 0)) {
      setClocksAhead(days);
      fillDisk();
      mesh.run(90);
      mesh.shared.clear();
      mesh.run(90);
    }

    assertThat(mesh.told).containsExactly(FULL, FREED, FULL, FREED);
  }

  @Test
  void aShortFaultIsNoAlertAndAFlappingOneIsOne() {
    for (int seconds : List.of(20, 40, 10, 10)) {
      assertThat(mesh.told).hasSize(seconds == 10 ? 1 : 0);
      fillDisk();
      mesh.run(seconds);
      mesh.shared.clear();
      mesh.run(6);
    }
    mesh.run(60);
    assertThat(mesh.told).containsExactly(FULL, FREED);
  }

  @Test
  void theAlertArrivesWheneverItsOwnerIsKilled() {
    for (int seconds = 0; seconds <= 60; seconds += 10) {
      AlertMesh other = new AlertMesh(directory.resolve("at" + seconds));
      other.apply("Receiver", "eu", "{url: 'http://eu.example'}");
      other.shared.add(ProblemKind.LINK_CAP.of("c", "b", "spent", "raise it"));
      other.run(seconds);
      other.dead.add(other.owner("eu", 0));
      other.run(60);
      other.shared.clear();
      other.run(60);
      assertThat(other.told)
          .as("killed after %d s", seconds)
          .containsOnlyOnce("eu firing link-cap c", "eu resolved link-cap c");
    }
  }

  @Test
  void theSecondOwnerSendsIfTheFirstCannotAndTheFirstDoesNotRepeatIt() {
    String first = mesh.owner("eu", 0);
    mesh.reaches = (node, receiver) -> !node.equals(first);
    fillDisk();
    mesh.run(60);
    assertThat(mesh.senders).containsExactly(mesh.owner("eu", 1));
    mesh.reaches = (node, receiver) -> true;
    mesh.run(60);
    assertThat(mesh.told).containsExactly(FULL);
  }

  @Test
  void bothSidesOfAPartitionTellTheRegionOnceAndResolve() {
    for (String site : List.of("b", "c")) {
      String receiver = site.equals("b") ? "eu" : "rest";
      mesh.told.clear();
      mesh.cutSites.add(site);
      mesh.run(40);
      assertThat(mesh.told)
          .containsExactlyInAnyOrder(
              receiver + " firing site-absent " + site, receiver + " firing site-cut-off " + site);
      mesh.run(260);
      mesh.cutSites.clear();
      mesh.run(120);
      assertThat(mesh.told.subList(2, mesh.told.size()))
          .containsExactlyInAnyOrder(
              receiver + " resolved site-absent " + site,
              receiver + " resolved site-cut-off " + site);
    }
  }

  @Test
  void noticesOutlastAnOutageAndARestartAndArriveOnceInOrder() {
    mesh.reaches = (node, receiver) -> false;
    for (int i = 0; i < 2; i++) {
      fillDisk();
      mesh.run(60);
      mesh.shared.clear();
      mesh.run(60);
    }
    mesh.start(mesh.owner("eu", 0));
    mesh.start(mesh.owner("eu", 1));
    mesh.reaches = (node, receiver) -> true;
    mesh.run(120);
    assertThat(mesh.told).containsExactly(FULL, FREED, FULL, FREED);
  }

  @Test
  void restartedOwnersDoNotRepeatAnAlertAndStillResolveIt() {
    fillDisk();
    mesh.run(60);
    for (int i = 0; i < 2; i++) {
      mesh.start(mesh.owner("eu", 0));
      mesh.start(mesh.owner("eu", 1));
      mesh.run(120);
      mesh.shared.clear();
    }
    assertThat(mesh.told).containsExactly(FULL, FREED);
  }

  @Test
  void anAlertArrivesThoughTheDiskTakesNothing() throws IOException {
    mesh.run(2);
    Files.createFile(directory.resolve(mesh.owner("eu", 0)));
    fillDisk();
    mesh.run(60);
    assertThat(mesh.senders).containsExactly(mesh.owner("eu", 0));
  }

  @Test
  void aReportedProblemDoesNotResolveWhileItsSiteIsSilentOrAway() {
    var report =
        mesh.report("b")
            .addProblems(ProblemKind.DISK_FULL.of("store", "b", "full", "delete").toMessage());
    mesh.run(180);
    mesh.reports.remove("b");
    mesh.run(420);
    mesh.dead.addAll(List.of("b1", "b2"));
    mesh.run(120);
    assertThat(toldOfDisk()).containsExactly("eu firing disk-full store");
    List.of("b1", "b2").forEach(mesh::start);
    mesh.reports.put("b", report.clearProblems());
    mesh.run(180);
    assertThat(toldOfDisk())
        .containsExactly("eu firing disk-full store", "eu resolved disk-full store");
  }

  @Test
  void aSilenceHoldsAnAlertBackUntilItsEnd() {
    mesh.apply("Silence", "s", "{alert: 'disk-*', site: b, until: '2030-01-01T00:05:00Z'}");
    fillDisk();
    mesh.shared.add(ProblemKind.MODEL_SHORT.of("m", "", "1 of 3", "add nodes"));
    mesh.run(290);
    assertThat(mesh.told).containsExactly("rest firing model-short m");
    assertThat(mesh.list("a1").getAlertsList())
        .map(AlertInfo::getSilencedBy)
        .containsExactlyInAnyOrder("s", "");
    mesh.run(60);
    assertThat(toldOfDisk()).containsExactly(FULL);
    assertThat(mesh.list("a1").getSilencesList()).isEmpty();
  }

  @Test
  void alertmanagerGetsRemindersFromOneOwner() {
    mesh.apply("Receiver", "eu", "{type: alertmanager, url: 'http://eu.example', regions: [eu]}");
    fillDisk();
    mesh.run(600);
    assertThat(mesh.told).hasSize(5).containsOnly(FULL);
  }

  @Test
  void objectivesCountEnoughRequestsAndOnlyFailuresOfTheMesh() {
    mesh.apply("Alert", "slow", "{latency: {percentile: 95, above: 100ms}, model: 'm*'}");
    Latencies latencies = new Latencies();
    for (int i = 0; i < 100; i++) {
      latencies.add(i < 94 ? 1_000_000 : 200_000_000);
    }
    for (String model : List.of("m1", "other")) {
      mesh.report("a")
          .addModels(
              ModelReport.newBuilder()
                  .setModel(model)
                  .setSucceeded(100)
                  .setLatency(latencies.toBuckets())
                  .putFailed("invalid", 50)
                  .putFailed("unavailable", 5));
    }
    mesh.report("c")
        .addModels(ModelReport.newBuilder().setModel("few").putFailed("unavailable", 19))
        .addModels(
            ModelReport.newBuilder().setModel("bad").setSucceeded(94).putFailed("unavailable", 6));
    mesh.run(150);
    assertThat(mesh.told)
        .containsExactlyInAnyOrder("eu firing latency m1", "rest firing errors bad");

    mesh.apply("Alert", "errors", "{enabled: false}");
    mesh.report("a").clearModels();
    mesh.run(120);
    assertThat(mesh.told).hasSize(4).contains("eu resolved latency m1", "rest resolved errors bad");
  }

  @Test
  void aRuleForAKindReplacesTheDefaultForIt() {
    mesh.apply("Alert", "shift", "{drift: {above: 2}, model: m}");
    mesh.apply("Alert", "disks", "{problem: disk-full, enabled: false}");
    fillDisk();
    mesh.shared.add(ProblemKind.NODE_PAUSED.of("a1", "a", "paused", "resume"));
    mesh.report("a")
        .addProblems(ProblemKind.DRIFT.of("m/x", "a", "drifts", "look").withScore(1.5).toMessage())
        .addProblems(ProblemKind.DRIFT.of("m/y", "a", "drifts", "look").withScore(2.5).toMessage());
    mesh.run(180);
    assertThat(mesh.told).containsExactly("eu firing drift m/y");
    assertThat(mesh.list("a1").getAlerts(0).getRule()).isEqualTo("shift");
  }
}
