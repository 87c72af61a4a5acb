// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node;

import io.rhizome.node.access.PortAuthenticator;
import io.rhizome.node.api.AdminChannels;
import io.rhizome.node.api.LanguageModels;
import io.rhizome.node.api.ModelControl;
import io.rhizome.node.api.NamedModels;
import io.rhizome.node.api.ServedModels;
import io.rhizome.node.api.TenantJobs;
import io.rhizome.node.api.grpc.AccessGuard;
import io.rhizome.node.api.grpc.AdminService;
import io.rhizome.node.api.grpc.ApiServer;
import io.rhizome.node.api.grpc.EngineService;
import io.rhizome.node.api.grpc.InferenceService;
import io.rhizome.node.api.grpc.JobService;
import io.rhizome.node.api.grpc.PlacementService;
import io.rhizome.node.api.grpc.PolicyRecoveryPort;
import io.rhizome.node.api.grpc.PolicyService;
import io.rhizome.node.api.grpc.RelayedAdminService;
import io.rhizome.node.api.grpc.RolloutService;
import io.rhizome.node.api.grpc.RouteExplainer;
import io.rhizome.node.api.overview.ActivityClient;
import io.rhizome.node.api.overview.ActivityMeter;
import io.rhizome.node.api.overview.ActivitySampler;
import io.rhizome.node.api.overview.ActivityService;
import io.rhizome.node.api.overview.ActivitySurvey;
import io.rhizome.node.api.overview.NodeStatus;
import io.rhizome.node.api.rest.AdminBackend;
import io.rhizome.node.api.rest.RestServer;
import io.rhizome.node.batch.JobsModule;
import io.rhizome.node.config.NodeConfig;
import io.rhizome.node.identity.AdminGuard;
import io.rhizome.node.identity.MeshTls;
import io.rhizome.node.identity.OperatorProofs;
import io.rhizome.node.mesh.PeerCalls;
import io.rhizome.node.placement.PlacementControl;
import io.rhizome.node.rollout.RolloutDriver;
import io.rhizome.node.runtime.BlockingCalls;
import io.rhizome.node.serving.LoadSurvey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Wires the public gRPC and HTTP ports. */
final class ApiWiring {
  private final NodeConfig config;
  private final ClusterWiring cluster;
  private final PolicyWiring policy;
  private final ServingWiring requests;
  private final BooleanSupplier ready;
  private final OperatorProofs proofs;
  private final ServedModels served;
  private final NamedModels named;
  private final ModelControl control;
  private final TenantJobs jobs;
  private final AdminChannels adminChannels;
  private final ActivityService activity;
  private final AdminService admin;
  private final PolicyService policyService;

  ApiWiring(
      ClusterWiring cluster,
      PolicyWiring policy,
      ServingWiring requests,
      JobsModule site,
      NodeStatus status,
      BooleanSupplier ready)
      throws IOException {
    this.config = cluster.config;
    this.cluster = cluster;
    this.policy = policy;
    this.requests = requests;
    this.ready = ready;
    proofs = new OperatorProofs(cluster.id, cluster.admitted, System::nanoTime);
    served = requests.served;
    named = new NamedModels(requests.local.models(), requests.names);
    control =
        new ModelControl(
            config.allowModelControl(),
            name -> named.load(name, 0, null, progress -> {}).thenAccept(loaded -> {}),
            name -> named.unload(name, 0).thenAccept(count -> {}));
    LanguageModels languageModels =
        new LanguageModels(served, policy.access, requests.serving.engineNames());
    jobs = new TenantJobs(site.jobs(), policy.access, requests.names, languageModels::meshName);
    adminChannels = cluster.shutdown.add(new AdminChannels(cluster.id, cluster.channels::to));
    activity = activityService(status);
    admin = adminService(status);
    policyService =
        new PolicyService(
            cluster.meshId,
            policy.store(),
            new PolicyRecoveryPort(policy.epochs::current, policy.quorum::recover));
    adminChannels.serve(
        List.of(activity, admin, policyService), new AdminGuard(proofs), cluster.blocking);
  }

  /** The service that reports this node's activity on the mesh port. */
  ActivityService activity() {
    return activity;
  }

  /** The service that accepts relayed operator calls on the mesh port. */
  RelayedAdminService relayedAdmin() {
    return new RelayedAdminService(admin, new AdminGuard(proofs));
  }

  private ActivityService activityService(NodeStatus status) {
    ActivitySampler sampler =
        new ActivitySampler(
            status::now,
            requests.sites.inventory(),
            requests.serving.counters(),
            requests.local.models(),
            cluster.membership);
    return new ActivityService(new ActivityMeter(sampler, System::nanoTime));
  }

  ApiServer startGrpc(PlacementControl placement, RolloutDriver rollouts) throws IOException {
    InferenceService inference =
        new InferenceService(
            policy.access, requests.serving, served, requests.ingress, control, ready);
    ApiServer api =
        cluster.shutdown.add(
            new ApiServer(
                inference.definition(),
                admin,
                new EngineService(requests.engines),
                new PlacementService(placement, named),
                new RolloutService(rollouts::status),
                policyService,
                new JobService(jobs, cluster.loops::timers, cluster.jobThreads),
                new AccessGuard(
                    new PortAuthenticator(policy.access, !config.api().onLoopback()),
                    new AdminGuard(proofs)),
                cluster.loops,
                new BlockingCalls(cluster.blocking, cluster.jobThreads, cluster.jobThreads),
                requests.inFlight,
                new ApiServer.Requests(
                    config.request().maxBytes(), config.request().defaultTimeout().toNanos())));
    listen(api);
    return api;
  }

  private AdminService adminService(NodeStatus status) {
    return new AdminService(
        proofs,
        requests.local.models(),
        named,
        cluster.membership,
        status::now,
        new RouteExplainer(requests.serving, served.names(), cluster.id, cluster.region()),
        new LoadSurvey(requests.forwarder),
        new ActivitySurvey(
            new ActivityClient(new PeerCalls(adminChannels::to), cluster.loops.current())::request,
            System::nanoTime),
        requests.serving::nodeLoad,
        paused -> {
          requests.serving.pause(paused);
          cluster.advertisement.pause(paused);
        });
  }

  /** Opens the gRPC port, and the second one for TLS if there is one. */
  private void listen(ApiServer api) throws IOException {
    String bind = config.api().bind();
    int tlsPort = config.api().port();
    if (config.apiPlaintext()) {
      api.listen(new InetSocketAddress(bind, config.api().port()));
      tlsPort = config.apiTlsPort();
      if (tlsPort == 0) {
        return;
      }
    }
    api.listenSecure(
        new InetSocketAddress(bind, tlsPort),
        MeshTls.publicServer(cluster.certificates.of(config.apiCertificate())));
  }

  RestServer startHttp() throws IOException {
    return cluster.shutdown.add(
        RestServer.start(
            new InetSocketAddress(config.http().bind(), config.http().port()),
            new RestServer.Settings(
                config.request().defaultTimeout(),
                config.request().maxBytes(),
                config.http().corsOrigins(),
                config.http().plaintext()
                    ? null
                    : cluster.certificates.of(config.http().certificate())),
            new PortAuthenticator(policy.access, !config.http().onLoopback()),
            requests.ingress,
            requests.serving,
            served,
            control,
            jobs,
            new AdminBackend(adminChannels, proofs, cluster.meshId, policy.store()::image),
            ready,
            requests.metrics::scrape,
            cluster.loops,
            cluster.blocking,
            cluster.jobThreads));
  }
}
