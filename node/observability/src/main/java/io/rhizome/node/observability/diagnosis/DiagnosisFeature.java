// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.problem.Observation;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.mesh.cluster.CloneWatch;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.observability.overview.OverviewFeature;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.node.policy.sites.SitesFeature;
import io.rhizome.v1.ListProblemsResponse;
import io.rhizome.v1.NodeInventory;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportGap;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Tells operators what is wrong in the mesh, and checks disk, policy and the presence of sites. */
public final class DiagnosisFeature implements Feature {

  private final long startedNanos;
  private final ProblemTimer timer = new ProblemTimer();
  private final DiagnosisContext node;
  private final SitesFeature sites;
  private final MeshReports reports;
  private final ProblemReports reported;
  private final MeshLimits limits = new MeshLimits();
  private final ProblemService service = new ProblemService(this::listMesh);

  public DiagnosisFeature(DiagnosisContext node, SitesFeature sites, OverviewFeature overview) {
    this.node = node;
    this.sites = sites;
    startedNanos = node.runtime().nanos();
    reports = overview.reports();
    reported =
        new ProblemReports(
            reports,
            node.traffic().site(),
            (from, to) -> node.links().prices().isPriced(from, to),
            node.runtime());
    overview.addMeshMetrics(this::scrapeMesh);
    reports.contribute(this::addToReport);
  }

  /** The name under which this node reports. */
  public String nodeName() {
    return node.advertisement().labels().getOrDefault("name", node.id().shortName());
  }

  private SitePresence presence() {
    return new SitePresence(reports.owners());
  }

  private List<Problem> seenHere(SitePresence presence) {
    return ReportedProblems.merge(node.problems().get(), List.of(), presence);
  }

  /**
   * Returns the problems that this node sees, each with the milliseconds for which it has held.
   * Leaves out what only follows from a missing link. The times are as exact as calls are frequent.
   */
  public synchronized Map<Problem, Long> sampleProblems() {
    return timer.sample(presence().causes(node.problems().get()), node.runtime().nanos());
  }

  private synchronized void addToReport(Report.Builder report) {
    var unused = sampleProblems();
    timer.addToReport(report, node.runtime().nanos());
  }

  private List<Problem> inMesh(ReportAnswer answer) {
    List<Problem> ofOthers =
        ReportedProblems.newest(answer, nodeName()).stream()
            .map(Observation::problem)
            .filter(problem -> !ReportedProblems.isSettled(problem, node.policy().snapshot()))
            .toList();
    return ReportedProblems.merge(node.problems().get(), ofOthers, presence());
  }

  private CompletableFuture<String> scrapeMesh() {
    return reported
        .summary()
        .thenApplyAsync(
            answer -> new ProblemMetrics(() -> inMesh(answer), reports.owners()::regionOf).text(),
            node.blocking());
  }

  private CompletableFuture<ListProblemsResponse> listMesh(String onlySite) {
    return reported.newest(onlySite).thenApplyAsync(this::listWith, node.blocking());
  }

  private ListProblemsResponse listWith(ReportAnswer answer) {
    ListProblemsResponse.Builder list = ListProblemsResponse.newBuilder();
    presence()
        .blameRelays(inMesh(answer), sites.lostRelays())
        .forEach(problem -> list.addProblems(problem.toMessage()));
    answer.getMissingList().stream()
        .map(DiagnosisFeature::describe)
        .distinct()
        .forEach(list::addMissing);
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
    problems.addAll(CloneWatch.problems(node.membership().get()));
    problems.addAll(OutdatedNodes.problems(node.membership().outdated()));
    problems.addAll(OutdatedNodes.problems(node.membership().leftBehind()));
    problems.addAll(limits.problems(node.policy().image()));
    NodeInventory machine = sites.inventory().get();
    NodeChecks.disk(machine.getDiskFreeBytes(), machine.getDiskTotalBytes(), node.state().failure())
        .ifPresent(problems::add);
    node.state()
        .lostFiles()
        .forEach(
            lost -> problems.add(NodeChecks.lostFile(lost, nodeName(), node.traffic().site())));
    NodeChecks.policy(node.policy().status(), node.runtime().nanos() - startedNanos)
        .ifPresent(problems::add);
    node.links()
        .tunnels()
        .failure()
        .flatMap(
            why ->
                NodeChecks.proxy(
                    why, node.policy().status(), node.runtime().nanos() - startedNanos))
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
