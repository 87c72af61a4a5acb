// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.mesh.v1.LiveReport;
import io.rhizome.node.base.events.PendingEvents;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.runtime.Version;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.policy.sites.SitesFeature;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Rolls up this node's reports and events with those of its peers, and answers for the mesh. */
public final class OverviewFeature implements Feature {
  private final OverviewContext node;
  private final PendingEvents events;
  private final Path directory;
  private final ReportingNode self;
  private final ActivityMeter meter;
  private final OwnMinutes own;
  private final RollupDriver driver;
  private final RollupPeerService peerService;
  private final MeshReports reports;
  private final MeshOverview overview;
  private Supplier<CompletableFuture<String>> meshMetrics;

  public OverviewFeature(OverviewContext node, SitesFeature sites, PendingEvents events) {
    this.node = node;
    this.events = events;
    directory = node.statePath("history");
    meter =
        new ActivityMeter(
            new ActivitySampler(
                node.status(),
                sites.inventory(),
                node.serving().counters(),
                node.models(),
                node.membership()),
            node.runtime()::nanos);
    OwnerView view = new OwnerView(node);
    self = view.self();
    own = new OwnMinutes(node, view);
    driver =
        node.shutdown()
            .add(
                new RollupDriver(
                    directory, view, own, events, node.peersForSamples(), node.runtime()));
    LiveCalls calls =
        new LiveCalls(
            node.peers(), node.loops().current(), node.id(), this::ownLiveReport, node.runtime());
    LiveReports live = new LiveReports(self.site(), view, calls, node.runtime());
    ReportHolders holders = new ReportHolders(self, driver, live, node.peers(), node.runtime());
    peerService = new RollupPeerService(holders, calls);
    reports = new RolledUpReports(view, holders, own, node.blocking());
    overview = new MeshOverview(live, sites.accounts()::addUsageTo, node.runtime());
    meshMetrics = new MeshMetrics(reports, node.blocking(), node.runtime()::nanos)::scrape;
  }

  private CompletableFuture<LiveReport> ownLiveReport() {
    return CompletableFuture.supplyAsync(
        () ->
            LiveCalls.withActivity(node.id(), meter.report())
                .addAllReports(own.recent(Minutes.of(node.runtime().wallMillis())))
                .build(),
        node.blocking());
  }

  /** The reports, events and owners of the mesh. */
  public MeshReports reports() {
    return reports;
  }

  /** Appends a feature's series to {@code /metrics/mesh}. Call it before the routes are added. */
  public void addMeshMetrics(Supplier<CompletableFuture<String>> more) {
    Supplier<CompletableFuture<String>> before = meshMetrics;
    meshMetrics = () -> before.get().thenCombine(more.get(), String::concat);
  }

  /** Returns how far this node's clock may be ahead; empty unless peers dispute its date. */
  public Optional<Duration> disputedClockLead() {
    return driver.disputedClockLead();
  }

  public MeshOverview overview() {
    return overview;
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(peerService));
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(PublicService.of(new ReportService(reports), ReportService.PERMISSIONS));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    new ReportEndpoints(routes, meshMetrics).add();
  }

  @Override
  public List<Problem> problems() {
    return Stream.of(
            diskProblem().stream().toList(),
            driver.clockProblems(),
            HistoryLimits.problems(driver.historySize()))
        .flatMap(List::stream)
        .toList();
  }

  private Optional<Problem> diskProblem() {
    // A disk that takes no state file has a problem already.
    return driver
        .diskFailure()
        .filter(failure -> node.state().failure().isEmpty())
        .map(
            failure ->
                ProblemKind.DISK_FULL.of(
                    self.name() + " history",
                    self.site(),
                    "node %s cannot keep its history on disk: %s"
                        .formatted(self.name(), failure.getMessage()),
                    "free space on the disk of %s, or make it writable".formatted(directory)));
  }

  @Override
  public void start() {
    String at = self.site().isEmpty() ? "" : " at site " + self.site();
    events.record(
        "node-started",
        self.name(),
        self.site(),
        "node %s%s started, version %s".formatted(self.name(), at, Version.NUMBER));
    Runnable stop =
        node.policy()
            .watch(
                node.policy().snapshot().version(),
                new PolicyEvents(events, this::ownsRegion, node.policy()::snapshot));
    node.shutdown().add(stop::run);
    driver.start();
  }

  private boolean ownsRegion() {
    ReportOwners owners = reports.owners();
    return owners.rankInRegion(node.id(), owners.regionOf(self.site())) != ReportOwners.Rank.NONE;
  }
}
