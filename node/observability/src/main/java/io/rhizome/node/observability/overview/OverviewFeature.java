// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import io.rhizome.mesh.v1.LiveReport;
import io.rhizome.node.base.events.PendingEvents;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.base.runtime.Version;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.sites.SiteAccounts;
import io.rhizome.store.state.StateDirectory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Rolls up this node's reports and events with those of its peers, and answers for the mesh. */
public final class OverviewFeature implements Feature {
  private final StateDirectory state;
  private final PolicyStore policy;
  private final NodeRuntime runtime;
  private final ShutdownSequence shutdown;
  private final Executor blocking;
  private final PendingEvents events;
  private final Path directory;
  private final ReportingNode self;
  private final ActivityMeter meter;
  private final MinuteReporter own;
  private final RollupDriver driver;
  private final RollupPeerService peerService;
  private final MeshReports reports;
  private final MeshOverview overview;
  private Supplier<CompletableFuture<String>> meshMetrics;

  public OverviewFeature(
      ReportOwnerView view,
      MinuteReporter own,
      ActivityMeter meter,
      PendingEvents events,
      SiteAccounts accounts,
      Path directory,
      StateDirectory state,
      PeerCalls peers,
      PeerCalls samplePeers,
      PolicyStore policy,
      EventLoops loops,
      NodeRuntime runtime,
      ShutdownSequence shutdown,
      Executor blocking) {
    this.state = state;
    this.policy = policy;
    this.runtime = runtime;
    this.shutdown = shutdown;
    this.blocking = blocking;
    this.events = events;
    this.directory = directory;
    this.meter = meter;
    this.own = own;
    self = view.self();

    driver = shutdown.add(new RollupDriver(directory, view, own, events, samplePeers, runtime));
    LiveCalls calls =
        new LiveCalls(peers, loops.current(), self.id(), this::ownLiveReport, runtime);
    LiveReports live = new LiveReports(self.site(), view, calls, runtime);
    ReportHolders holders = new ReportHolders(self, driver, live, peers, runtime);
    peerService = new RollupPeerService(holders, calls);
    reports = new RolledUpReports(view, holders, own, blocking);
    overview = new MeshOverview(live, accounts::addUsageTo, runtime);
    meshMetrics = new MeshMetrics(reports, blocking, runtime::nanos)::scrape;
  }

  private CompletableFuture<LiveReport> ownLiveReport() {
    return CompletableFuture.supplyAsync(
        () ->
            LiveCalls.withActivity(self.id(), meter.report())
                .addAllReports(own.recent(Minutes.of(runtime.wallMillis())))
                .build(),
        blocking);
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
        .filter(failure -> state.failure().isEmpty())
        .map(failure ->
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
        policy.watch(
            policy.snapshot().version(),
            new PolicyEvents(events, this::ownsRegion, policy::snapshot));
    shutdown.add(stop::run);
    driver.start();
  }

  private boolean ownsRegion() {
    ReportOwners owners = reports.owners();
    return owners.rankInRegion(self.id(), owners.regionOf(self.site())) != ReportOwners.Rank.NONE;
  }
}
