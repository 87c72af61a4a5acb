// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.problem.Observation;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.text.Names;
import io.rhizome.node.mesh.cluster.DuplicateKeyDetector;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.observability.overview.OverviewFeature;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.sites.SitesFeature;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.v1.AlertInfo;
import io.rhizome.v1.ListAlertsResponse;
import io.rhizome.v1.ListProblemsRequest;
import io.rhizome.v1.ListProblemsResponse;
import io.rhizome.v1.NodeInventory;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportGap;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Tells operators what is wrong in the mesh, and checks disk, policy and the presence of sites. */
public final class DiagnosisFeature implements Feature {
  private static final int MAX_NAMED_OWNERS = 5;

  private final long startedNanos;
  private final ProblemTimer timer = new ProblemTimer();
  private final ThisNode self;
  private final Supplier<List<Problem>> ownProblems;
  private final StateDirectory state;
  private final Membership membership;
  private final LinkProfiles links;
  private final PolicyStore policy;
  private final NodeRuntime runtime;
  private final Executor blocking;
  private final SitesFeature sites;
  private final MeshReports reports;
  private final ProblemReports reported;
  private final MeshLimits limits = new MeshLimits();
  private final ProblemService service = new ProblemService(this::listMesh);

  private volatile Supplier<CompletableFuture<ListAlertsResponse>> alerts =
      DiagnosisFeature::noAlerts;

  public DiagnosisFeature(
      ThisNode self,
      Supplier<List<Problem>> ownProblems,
      SitesFeature sites,
      OverviewFeature overview,
      StateDirectory state,
      Membership membership,
      LinkProfiles links,
      PolicyStore policy,
      NodeRuntime runtime,
      Executor blocking) {
    this.self = self;
    this.ownProblems = ownProblems;
    this.state = state;
    this.membership = membership;
    this.links = links;
    this.policy = policy;
    this.runtime = runtime;
    this.blocking = blocking;
    this.sites = sites;
    startedNanos = runtime.nanos();
    reports = overview.reports();
    reported =
        new ProblemReports(
            reports, self.site(), (from, to) -> links.prices().isPriced(from, to), runtime);
    overview.addMeshMetrics(this::scrapeMesh);
    reports.contribute(this::addToReport);
  }

  /** Sets the source of the alerts, which are built on this feature. */
  public void readAlertsFrom(Supplier<CompletableFuture<ListAlertsResponse>> source) {
    alerts = source;
  }

  private static CompletableFuture<ListAlertsResponse> noAlerts() {
    return CompletableFuture.completedFuture(ListAlertsResponse.getDefaultInstance());
  }

  private SitePresence presence() {
    return new SitePresence(reports.owners());
  }

  private List<Problem> seenHere(SitePresence presence) {
    return ReportedProblems.merge(ownProblems.get(), List.of(), presence);
  }

  /**
   * Returns the problems that this node sees, each with the milliseconds for which it has held.
   * Leaves out what only follows from a missing link. The times are as exact as calls are frequent.
   */
  public synchronized Map<Problem, Long> sampleProblems() {
    return timer.sample(presence().causes(ownProblems.get()), runtime.nanos());
  }

  private synchronized void addToReport(Report.Builder report) {
    var _ = sampleProblems();
    timer.addToReport(report, runtime.nanos());
  }

  private List<Problem> inMesh(ReportAnswer answer) {
    List<Problem> ofOthers =
        ReportedProblems.newest(answer, self.name()).stream()
            .map(Observation::problem)
            .filter(problem -> !ReportedProblems.isSettled(problem, policy.snapshot()))
            .toList();
    return ReportedProblems.merge(ownProblems.get(), ofOthers, presence());
  }

  private CompletableFuture<String> scrapeMesh() {
    return reported
        .summary()
        .thenApplyAsync(
            answer -> new ProblemMetrics(() -> inMesh(answer), reports.owners()::regionOf).text(),
            blocking);
  }

  private CompletableFuture<ListProblemsResponse> listMesh(ListProblemsRequest request) {
    CompletableFuture<ListAlertsResponse> open =
        request.getWithAlerts() ? alerts.get() : noAlerts();
    return reported.newest(request.getSite()).thenCombineAsync(open, this::listWith, blocking);
  }

  private ListProblemsResponse listWith(ReportAnswer answer, ListAlertsResponse open) {
    List<Problem> firing =
        open.getAlertsList().stream()
            .filter(AlertInfo::getFiring)
            .map(alert -> Problem.fromMessage(alert.getProblem()))
            .toList();
    ListProblemsResponse.Builder list = ListProblemsResponse.newBuilder();
    AlertProblems.merge(presence().blameRelays(inMesh(answer), sites.lostRelays()), firing)
        .forEach(problem -> list.addProblems(problem.toMessage()));
    answer.getMissingList().stream()
        .map(DiagnosisFeature::describe)
        .distinct()
        .forEach(list::addMissing);
    if (open.getMissingCount() > 0) {
      list.addMissing(
          "the alerts of %s: no quick answer, or a metered link; run `rhizome alert ls`"
              .formatted(Names.some(open.getMissingList(), MAX_NAMED_OWNERS)));
    }
    return list.build();
  }

  private static String describe(ReportGap gap) {
    String part;
    if (gap.getNodesCount() > 0) {
      part = String.join(", ", gap.getNodesList());
    } else if (!gap.getSite().isEmpty()) {
      part = "site " + gap.getSite();
    } else {
      part = gap.getRegion().isEmpty() ? "other nodes" : "region " + gap.getRegion();
    }
    return part + ": " + gap.getReason();
  }

  @Override
  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>(presence().problems());
    problems.addAll(DuplicateKeyDetector.problems(membership.get()));
    problems.addAll(OutdatedNodes.problems(membership.outdated()));
    problems.addAll(OutdatedNodes.problems(membership.leftBehind()));
    problems.addAll(limits.problems(policy.image()));
    NodeInventory machine = sites.inventory().get();
    NodeChecks.disk(machine.getDiskFreeBytes(), machine.getDiskTotalBytes(), state.failure())
        .ifPresent(problems::add);
    state
        .lostFiles()
        .forEach(lost -> problems.add(NodeChecks.lostFile(lost, self.name(), self.site())));
    NodeChecks.policy(policy.status(), runtime.nanos() - startedNanos).ifPresent(problems::add);
    links
        .tunnels()
        .failure()
        .flatMap(why -> NodeChecks.proxy(why, policy.status(), runtime.nanos() - startedNanos))
        .ifPresent(problems::add);
    return problems;
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(PublicService.of(service, ProblemService.PERMISSIONS));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    service.addRoutes(routes);
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    registry
        .getPrometheusRegistry()
        .register(
            new ProblemMetrics(
                () -> seenHere(presence()), site -> reports.owners().regionOf(site)));
    for (Severity severity : Severity.values()) {
      Gauge.builder(
              "rhizome.problems",
              () ->
                  seenHere(presence()).stream()
                      .filter(problem -> problem.severity() == severity)
                      .count())
          .description("Problems that this node sees")
          .tags("severity", severity.label())
          .register(registry);
    }
  }
}
