// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.ThisNode;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.node.observability.reports.drift.DriftDetector;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.v1.DriftStatus;
import io.rhizome.v1.DriftSubject;
import io.rhizome.v1.Report;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Watches whether the inputs and outputs of models still look like their references. */
public final class DriftFeature implements Feature {
  /**
   * Scores of subjects without samples for this long stay out of reports, to keep idle links idle.
   */
  private static final long REPORTED_MILLIS = TimeUnit.MINUTES.toMillis(15);

  private final NodeRuntime runtime;
  private final DriftKeeper keeper;
  private final DriftSampler sampler;
  private final DriftService service;
  private final MeshReports reports;
  private final String site;
  private final UnwatchedSamples unwatched = new UnwatchedSamples();

  public DriftFeature(
      ThisNode self,
      boolean takesSamples,
      MeshReports reports,
      StateDirectory state,
      Membership membership,
      PolicyEnrolledMembers enrolled,
      PeerCalls peers,
      PeerCalls samplePeers,
      PolicyRouting routing,
      ModelNames names,
      Ingress ingress,
      NodeRuntime runtime,
      ShutdownSequence shutdown)
      throws IOException {
    this.runtime = runtime;
    this.reports = reports;
    site = self.site();
    keeper =
        shutdown.add(
            new DriftKeeper(self, reports, state, enrolled, samplePeers, routing, runtime));
    sampler = new DriftSampler(names, routing, runtime, keeper.thread);
    service =
        new DriftService(
            self.id(), reports, keeper, membership, peers, samplePeers, routing, ingress, runtime);
    if (takesSamples) {
      ingress.sampleWith(sampler);
    }
    reports.contribute(this::addToReport);
    reports.watchNodes(keeper::onReports);
  }

  private void addToReport(Report.Builder report) {
    report.addAllDriftSamples(sampler.take());
    if (report.getDriftSamplesCount() > 0) {
      unwatched.onSamples(runtime.nanos());
    }
    long now = runtime.wallMillis();
    scored()
        .filter(status -> Math.abs(now - status.getUpdatedMillis()) < REPORTED_MILLIS)
        .forEach(status ->
            report
                .addDriftScoresBuilder()
                .setSubject(status.getSubject())
                .setSite(status.getSite())
                .setScore(status.getScore()));
  }

  private Stream<DriftStatus> scored() {
    return keeper.announced().stream()
        .filter(status -> List.of("steady", DriftDetector.DRIFTING).contains(status.getState()));
  }

  @Override
  public List<Problem> problems() {
    return Stream.concat(
            drifts(),
            unwatched
                .problem(
                    runtime.nanos(), () -> reports.owners().ofSite(site), reports::maySeeSamples)
                .stream())
        .toList();
  }

  /**
   * The inputs of a model are one problem, however many of its versions drift. So are its outputs.
   */
  private Stream<Problem> drifts() {
    Set<Problem.Key> listed = new HashSet<>();
    return keeper.announced().stream()
        .filter(status -> status.getState().equals(DriftDetector.DRIFTING))
        .sorted(Comparator.comparingDouble(DriftStatus::getScore).reversed())
        .map(DriftFeature::problemOf)
        .filter(problem -> listed.add(problem.key()));
  }

  /** Problems reach all regions and receivers, so they hold no values and no labels. */
  private static Problem problemOf(DriftStatus status) {
    DriftSubject subject = status.getSubject();
    String summary =
        String.format(
            Locale.ROOT,
            "the %ss of model %s version %d have drifted%s, with a score of %.1f%s",
            sideOf(subject),
            subject.getModel(),
            subject.getVersion(),
            status.getSite().isEmpty() ? "" : " at site " + status.getSite(),
            status.getScore(),
            status.getFeaturesCount() == 0
                ? ""
                : " in " + status.getFeatures(0).getName().replaceFirst("(?s) = .*", ""));
    String remedy =
        "see `rhizome drift show %s`; if the change is intended, run `rhizome drift reset %1$s`"
            .formatted(subject.getModel());
    return ProblemKind.DRIFT
        .of(subject.getModel() + "/" + sideOf(subject), status.getSite(), summary, remedy)
        .withScore(status.getScore());
  }

  private static String sideOf(DriftSubject subject) {
    return subject.getOutput() ? "output" : "input";
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    Collector scores =
        () -> {
          GaugeSnapshot.Builder gauge =
              GaugeSnapshot.builder()
                  .name("rhizome_drift_score")
                  .help("Drift at the site whose first owner this node is; above 1 is drift");
          scored()
              .forEach(status ->
                  gauge.dataPoint(
                      GaugeSnapshot.GaugeDataPointSnapshot.builder()
                          .value(status.getScore())
                          .labels(
                              Labels.of(
                                  "model",
                                  status.getSubject().getModel(),
                                  "version",
                                  Long.toString(status.getSubject().getVersion()),
                                  "of",
                                  sideOf(status.getSubject()),
                                  "site",
                                  status.getSite()))
                          .build()));
          return gauge.build();
        };
    registry.getPrometheusRegistry().register(scores);
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(new DriftPeerService(keeper)));
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(PublicService.of(service, DriftService.PERMISSIONS));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    DriftEndpoints.add(routes, service);
  }

  @Override
  public void start() {
    keeper.thread.wake();
  }
}
