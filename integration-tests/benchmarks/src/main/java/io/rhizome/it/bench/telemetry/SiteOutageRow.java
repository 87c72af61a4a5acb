// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.telemetry;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.telemetry.TelemetryInbox.Notice;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.bench.wan.WanLoad;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanNode;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;

/** Cuts a site off and checks what was told and kept. Then kills the owner of an alert. */
final class SiteOutageRow implements TelemetryRow {
  private static final Duration LIMIT = Duration.ofMinutes(3);
  private static final Duration BEFORE_CUT = Duration.ofSeconds(15);
  private static final List<String> ALERTS = List.of("site-absent", "site-cut-off");

  @Override
  public String name() {
    return "outage";
  }

  @Override
  public Optional<String> skipReason() throws IOException {
    return WanBed.missing();
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    A client at each site sends two requests a second, and spans go to a collector at port. ship
    is cut for %d s. Each side must send one alert, and later one resolution. Within three minutes
    of the return, port must have each minute of both sites, each request, each side's events and
    each span, all once. Then a node is killed, and, once its alert is pending, that alert's first
    owner too. owner_killed_s: from the first kill to the alert.
    """
        .formatted(outage(scale).toSeconds())
        .lines()
        .toList();
  }

  private static Duration outage(Scale scale) {
    return scale.seconds(300, 90);
  }

  /** Starts the nodes before the other rows take the CPU, because this row is the longest. */
  @Override
  public TelemetrySites createMesh(Checkout checkout) throws IOException, InterruptedException {
    TelemetrySites sites = new TelemetrySites(checkout);
    try {
      sites.start(0, true);
      return sites;
    } catch (Throwable e) {
      System.out.println(sites.logTails());
      sites.close();
      throw e;
    }
  }

  @Override
  public Readings run(TelemetrySites sites, Scale scale) throws IOException, InterruptedException {
    long began = System.currentTimeMillis();
    long cut;
    long requests;
    List<Callable<String>> clients =
        List.of(
            () -> ThreeSites.infer(sites.node("port1")),
            () -> ThreeSites.infer(sites.node("ship1")));
    try (WanLoad load =
        new WanLoad(clients, Duration.ofMillis(500), Integer.MAX_VALUE, this::note)) {
      Thread.sleep(BEFORE_CUT.toMillis());
      cut = System.currentTimeMillis();
      sites.ship().cut();
      Thread.sleep(outage(scale).toMillis());
      requests = (long) load.stop().of("requests");
    }
    sites.ship().restore();
    OutageRecords records =
        new OutageRecords(sites, began, cut, System.currentTimeMillis(), requests);
    double recovery =
        ThreeSites.secondsUntil(
            LIMIT,
            () ->
                wrongResolutions(sites) == 0
                    && records.count().values().values().stream().allMatch(wrong -> wrong == 0));
    Readings readings =
        records
            .count()
            .with("requests", (double) requests)
            .with("recovery_s", recovery)
            .with("wrong_resolutions", (double) wrongResolutions(sites))
            .with(
                "alerts_sent", (double) sites.inbox.notices.stream().filter(Notice::fires).count())
            .with("site_absent_s", secondsToAlert(sites, "site-absent", "ship", cut))
            .with("site_cut_off_s", secondsToAlert(sites, "site-cut-off", "ship", cut));
    sites.node("port1").operate("mesh", "events").out().lines().forEach(this::note);
    readings.with("owner_killed_s", killOwner(sites));
    sites.inbox.notices.forEach(
        notice -> note("after %d s: %s".formatted((notice.arrivedMillis() - cut) / 1_000, notice)));
    return readings;
  }

  private static long wrongResolutions(TelemetrySites sites) {
    return ALERTS.stream()
        .mapToLong(kind ->
            Math.abs(
                1
                    - sites.inbox.notices.stream()
                        .filter(notice -> !notice.fires() && notice.kind().equals(kind))
                        .count()))
        .sum();
  }

  /** Returns NaN if the alert has not arrived. */
  private static double secondsToAlert(
      TelemetrySites sites, String kind, String subject, long sinceMillis) {
    return sites.inbox.notices.stream()
        .filter(notice ->
            notice.fires()
                && notice.kind().equals(kind)
                && notice.subject().equals(subject)
                && notice.arrivedMillis() >= sinceMillis)
        .mapToDouble(notice -> (notice.arrivedMillis() - sinceMillis) / 1e3)
        .findFirst()
        .orElse(Double.NaN);
  }

  private double killOwner(TelemetrySites sites) throws IOException {
    Map<ReportingNode, WanNode> nodes = new HashMap<>();
    for (WanNode node : sites.nodes()) {
      nodes.put(
          new ReportingNode(
              node.process().key().id(), node.name(), node.host().site().name(), "eu", true, false),
          node);
    }
    List<WanNode> order =
        new ReportOwners(nodes.keySet(), (site, other) -> false)
            .regionOrder("eu").stream().map(nodes::get).toList();
    WanNode owner = order.get(0);
    WanNode absent =
        order.stream()
            .skip(2)
            .filter(node -> !node.host().site().equals(sites.ship()))
            .findFirst()
            .orElseThrow();
    long killed = System.currentTimeMillis();
    absent.process().kill();
    ThreeSites.require(
        "a pending alert",
        () ->
            TelemetrySites.read(owner, "alerts")
                .path("alerts")
                .findValuesAsText("subject")
                .contains(absent.name()));
    owner.process().kill();
    note("killed %s, and then the owner %s".formatted(absent.name(), owner.name()));
    long ownerKilled = System.currentTimeMillis();
    var _ =
        ThreeSites.secondsUntil(
            LIMIT,
            () -> !Double.isNaN(secondsToAlert(sites, "node-absent", absent.name(), ownerKilled)));
    return (ownerKilled - killed) / 1e3
        + secondsToAlert(sites, "node-absent", absent.name(), ownerKilled);
  }
}
