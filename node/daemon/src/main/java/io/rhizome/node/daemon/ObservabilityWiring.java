// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.observability.alerts.AlertsFeature;
import io.rhizome.node.observability.bench.Benches;
import io.rhizome.node.observability.diagnosis.DiagnosisFeature;
import io.rhizome.node.observability.drift.DriftFeature;
import io.rhizome.node.observability.overview.ActivityMeter;
import io.rhizome.node.observability.overview.ActivitySampler;
import io.rhizome.node.observability.overview.MinuteReporter;
import io.rhizome.node.observability.overview.OverviewFeature;
import io.rhizome.node.observability.overview.ReportOwnerView;
import io.rhizome.node.observability.overview.SampleCalls;
import io.rhizome.node.observability.requests.RequestsFeature;
import io.rhizome.node.policy.sites.SitesFeature;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.v1.StatusResponse;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;

/**
 * Wires the features that report on the mesh: history, single requests, drift, problems and alerts.
 */
final class ObservabilityWiring {
  final OverviewFeature overview;
  final DriftFeature drift;
  final DiagnosisFeature diagnosis;
  final AlertsFeature alerts;
  final RequestsFeature recent;

  ObservabilityWiring(
      ClusterWiring cluster,
      PolicyWiring policy,
      ServingWiring requests,
      SitesFeature sites,
      Supplier<StatusResponse> status,
      Supplier<List<Problem>> problems)
      throws IOException {
    RequestCounters counters = requests.serving.counters();
    PeerCalls samplePeers =
        SampleCalls.of(cluster.peers, cluster.self.site(), cluster.membership, policy.routing);
    ReportOwnerView owners =
        new ReportOwnerView(
            cluster.self,
            cluster.membership,
            cluster.members,
            cluster.links,
            policy.routing,
            cluster.runtime::nanos);
    MinuteReporter minutes =
        new MinuteReporter(
            owners, counters, requests.local.executor(), cluster.links, problems, cluster.runtime);
    ActivityMeter activity =
        new ActivityMeter(
            new ActivitySampler(
                status, sites.inventory(), counters, requests.local.models(), cluster.membership),
            cluster.runtime::nanos);
    overview =
        new OverviewFeature(
            owners,
            minutes,
            activity,
            cluster.events,
            sites.accounts(),
            cluster.config.data().resolve("history"),
            cluster.state,
            cluster.peers,
            samplePeers,
            policy.store,
            cluster.loops,
            cluster.runtime,
            cluster.shutdown,
            cluster.blocking);
    // Certificates exist before any peer can dispute the clock.
    cluster.certificates.watchClock(overview::disputedClockLead);
    Benches benches =
        new Benches(
            cluster.self,
            requests.ingress,
            requests.serving,
            requests.served,
            overview.reports(),
            cluster.runtime,
            cluster.runtime.blockingPool(cluster.shutdown, "bench"));
    recent =
        new RequestsFeature(
            cluster.self.name(),
            requests.serving,
            benches,
            cluster.state,
            cluster.runtime,
            cluster.shutdown,
            cluster.blocking);
    drift =
        new DriftFeature(
            cluster.self,
            cluster.config.telemetry().drift(),
            overview.reports(),
            cluster.state,
            cluster.membership,
            cluster.enrolled,
            cluster.peers,
            samplePeers,
            policy.routing,
            requests.names,
            requests.ingress,
            cluster.runtime,
            cluster.shutdown);
    diagnosis =
        new DiagnosisFeature(
            cluster.self,
            problems,
            sites,
            overview,
            cluster.state,
            cluster.membership,
            cluster.links,
            policy.store,
            cluster.runtime,
            cluster.blocking);
    alerts =
        new AlertsFeature(
            cluster.self,
            diagnosis,
            overview.reports(),
            cluster.state,
            policy.store,
            cluster.peers,
            cluster.outbound,
            cluster.secrets,
            cluster.events,
            cluster.runtime,
            cluster.shutdown);
  }
}
