// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.transport.GossipLoop;
import io.rhizome.node.base.config.DirectoryLock;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.log.NodeLog;
import io.rhizome.node.base.problem.GrowthLimit;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.PrivateDirectory;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.daemon.support.OwnProcess;
import io.rhizome.node.daemon.upgrade.UpgradeFeature;
import io.rhizome.node.engines.EngineStatus;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.node.jobs.batch.JobsFeature;
import io.rhizome.node.mesh.cluster.RevocationNotice;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.gossip.GossipStreams;
import io.rhizome.node.mesh.relay.Relays;
import io.rhizome.node.mesh.transport.Circuits;
import io.rhizome.node.mesh.transport.MeshServer;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.observability.telemetry.LogFormat;
import io.rhizome.node.observability.telemetry.Metrics;
import io.rhizome.node.policy.certificates.PortCertificates;
import io.rhizome.node.policy.directory.DirectoryFeature;
import io.rhizome.node.policy.enrollment.JoinHandler;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.join.JoinService;
import io.rhizome.node.policy.quorum.PolicyFeature;
import io.rhizome.node.policy.quorum.QuorumLossProblems;
import io.rhizome.node.policy.resources.KnownRules;
import io.rhizome.node.policy.sites.SiteSpecs;
import io.rhizome.node.serving.dispatch.forward.ForwardService;
import io.rhizome.node.serving.ports.grpc.ApiServer;
import io.rhizome.node.serving.ports.rest.RestServer;
import io.rhizome.plugin.Plugins;
import io.rhizome.store.Housekeeping;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntSupplier;

/**
 * A running node. Starts its subsystems in order and stops them in reverse order.
 *
 * <p>{@link #start}, {@link #drain} and {@link #close} block, and one thread calls each of them
 * once. All other methods are thread-safe.
 */
public final class Node implements AutoCloseable {
  /** The time that a start waits for the first policy, which takes about 6 s through a relay. */
  private static final Duration FIRST_POLICY_LIMIT = Duration.ofSeconds(10);

  /** Each step of a stalled warm-up may take a minute, which an upgrade's trial may not have. */
  private static final Duration WARM_UP_LIMIT = Duration.ofSeconds(10);

  private final NodeConfig config;
  private final ShutdownSequence shutdown;
  private final ClusterWiring cluster;
  private final PolicyWiring policy;
  private final GossipStreams streams;
  private final GossipLoop gossip;
  private final ServingWiring requests;
  private final List<Feature> features = new ArrayList<>();
  private final Relays relays;
  private final MeshServer mesh;
  private final ApiServer api;
  private final RestServer rest;
  private final RevocationNotice revocation;
  private final CompletionStage<String> gpuLoss;
  private final CompletableFuture<Integer> restart = new CompletableFuture<>();
  private final CountDownLatch warm;
  private final AtomicReference<Phase> phase = new AtomicReference<>(Phase.STARTING);

  private enum Phase {
    STARTING,
    READY,
    STOPPING
  }

  /**
   * Starts a node. On return, the node serves the models that it served before it last stopped. A
   * node that has never received its mesh's policy is not ready until it does.
   *
   * @throws IOException if a file, directory or port is unusable; the message names it
   */
  public static Node start(NodeConfig config) throws IOException, InterruptedException {
    Node node = open(config, OwnProcess.NONE, () -> {});
    try {
      node.finishStart();
    } catch (InterruptedException e) {
      node.close();
      throw e;
    }
    return node;
  }

  /**
   * Starts a node that has the process to itself. It is not ready before {@link #finishStart}. It
   * may answer requests already, so it must be {@linkplain #drain drained} if it is stopped.
   *
   * @param beforeJoining runs just before peers and clients can reach the node
   */
  public static Node open(NodeConfig config, OwnProcess process, Runnable beforeJoining)
      throws IOException, InterruptedException {
    ShutdownSequence shutdown = new ShutdownSequence();
    try {
      return new Node(config, process, beforeJoining, shutdown);
    } catch (IOException | InterruptedException | RuntimeException e) {
      NodeLog log = process.log();
      if (log != null) {
        log.addFailedStart(e);
      }
      shutdown.close();
      throw e;
    }
  }

  private Node(
      NodeConfig config, OwnProcess process, Runnable beforeJoining, ShutdownSequence shutdown)
      throws IOException, InterruptedException {
    this.config = config;
    this.shutdown = shutdown;
    Plugins.use(config.plugins());
    var _ = KnownRules.get(); // A broken plug-in stops the start before any port is open.
    LogFormat.apply(config.telemetry().jsonLogs());
    shutdown.add(DirectoryLock.acquire(config.data()));
    Housekeeping.attempt(() -> PrivateDirectory.create(config.data().resolve("models")));
    Housekeeping.attempt(() -> PrivateDirectory.create(config.data().resolve("jobs")));
    NodeRuntime runtime = NodeRuntime.system();
    long startNanos = runtime.nanos();
    LocalExecutor executor =
        shutdown.add(
            LocalExecutor.start(
                config.executorConfig().withRuntimeTrials(config.data().resolve("runtimes")),
                runtime::atNormalPriority));
    gpuLoss = executor.gpuLoss();
    NodeLog log = process.log();
    cluster = new ClusterWiring(config, shutdown, runtime, log);
    if (log != null) {
      executor.onEarlierCrash(log.crashCause());
    }
    revocation =
        new RevocationNotice(
            cluster.state, cluster.id, cluster.advertisement::retires, cluster.runtime::nanos);

    policy = new PolicyWiring(cluster, revocation);
    revocation.whenReported(policy.access::refuseInference, Runnable::run);
    // Models open before gossip starts, because gossip advertises them.
    ServingWiring.LocalModels models = ServingWiring.openModels(cluster, policy.routing, executor);
    streams =
        shutdown.add(
            new GossipStreams(
                cluster.id, cluster.loops, cluster.tls, cluster.enrolled, cluster.links));
    // Gossip must know the prices from its first packet on. SitesFeature follows their changes.
    cluster.links.setPriced(SiteSpecs.of(policy.store().snapshot()));
    beforeJoining.run();
    gossip = cluster.startGossip(streams);
    requests = new ServingWiring(cluster, policy, models, gossip, features);
    MeshWiring members = new MeshWiring(cluster, policy, executor);
    features.addAll(createFeatures(members, process));
    ApiWiring ports = new ApiWiring(cluster, policy, requests, features, this::isReady);
    relays =
        shutdown.add(
            new Relays(
                cluster.id,
                cluster.loops,
                cluster.membership,
                cluster.enrolled,
                cluster.channels,
                streams));
    mesh = startMeshServer(ports, members.directory);
    cluster.membership.onChange(view -> relays.onMembershipChange());
    relays.start(mesh, gossip, cluster.blocking, requests.routing::mayCarry);
    cluster.enrolled.onChange(now -> relays.closeRevoked());
    api = ports.startGrpc();
    rest = ports.startHttp();
    warm = WarmUpWiring.start(cluster, startNanos);
    shutdown.add(cluster.certificates.startRenewal(policy.store()));
    policy.followEnrollments(gossip, mesh, revocation);
    for (Feature feature : features) {
      if (feature instanceof PolicyFeature || !revocation.isReported()) {
        feature.start();
      }
    }
    revocation.whenReported(text -> stopWork(), cluster.blocking);
    requests.startStatsd(cluster);
    policy.first.onArrival(this::publishReadiness);
  }

  /** Waits for policy and the warm-up. Returns false if the node was stopped meanwhile. */
  public boolean finishStart() throws InterruptedException {
    policy.first.await(FIRST_POLICY_LIMIT);
    WarmUpWiring.awaitEnd(warm, WARM_UP_LIMIT);
    boolean ready = phase.compareAndSet(Phase.STARTING, Phase.READY);
    publishReadiness();
    if (ready) {
      WarmUpWiring.continueWhileIdle(cluster, requests, features);
    }
    return ready;
  }

  /**
   * Creates the features, each subject after those that it uses. Returns them in the order of their
   * start, in which policy and models come before their users.
   */
  private List<Feature> createFeatures(MeshWiring mesh, OwnProcess process) throws IOException {
    TrustWiring trust = new TrustWiring(cluster, policy);
    ModelsWiring models = new ModelsWiring(cluster, policy, requests, mesh.sites);
    EnginesWiring engines = new EnginesWiring(cluster, policy, requests, models.placement);
    JobsFeature jobs = new JobsWiring(cluster, policy, requests, mesh.sites, models).jobs;
    OperationsWiring operations =
        new OperationsWiring(
            cluster, policy, requests, this::problems, () -> isReady() ? httpUrl() : "");
    ObservabilityWiring reports =
        new ObservabilityWiring(
            cluster, policy, requests, mesh.sites, operations::status, this::problems);
    PipelinesWiring sensors = new PipelinesWiring(cluster, policy, requests, reports.alerts);
    UpgradeFeature upgrade =
        operations.upgrade(
            process, jobs, sensors.pipelines.previousQueues(), this::isReady, restart::complete);
    IntSupplier httpPort = () -> httpEndpoint().port();
    return List.of(
        policy.feature(
            mesh.directory::addFarNodesTo,
            models.vectors::checkProposal,
            sensors.pipelines::lossesOf),
        trust.revocations,
        mesh.members,
        mesh.sites,
        mesh.directory,
        models.transfer,
        models.decisions,
        upgrade,
        models.conflicts,
        models.vectors,
        engines.attached,
        models.placement,
        models.versions,
        jobs,
        models.rollout,
        models.bundles(upgrade),
        sensors.pipelines,
        sensors.frigate,
        reports.overview,
        reports.recent,
        reports.drift,
        engines.ollama,
        operations.admin(models, engines.ollama.models(), reports.overview.overview()),
        operations.support(process, restart::complete),
        operations.console(httpPort),
        trust.certificates,
        models.signatures,
        reports.diagnosis,
        reports.alerts,
        trust.pairing,
        operations.entries(httpPort, this::isReady));
  }

  private MeshServer startMeshServer(ApiWiring ports, DirectoryFeature directory)
      throws IOException {
    int maxBytes = config.request().maxBytes();
    List<PeerService> services = new ArrayList<>();
    services.add(
        new ForwardService(cluster.id, requests.serving, cluster.loops).asPeerService(maxBytes));
    services.add(PeerService.of(streams));
    services.add(relays.service());
    features.forEach(feature -> services.addAll(feature.peerServices()));
    services.addAll(ports.peerServices());
    JoinService join =
        new JoinService(
            new JoinHandler(cluster.id, policy.store(), cluster.runtime, cluster.blocking),
            cluster.enrolled,
            policy.store(),
            policy.access::isOpen,
            config.allowUpgrades(),
            policy.voterSearch);
    return shutdown.add(
        MeshServer.start(
            address(config.mesh()),
            cluster.tls,
            cluster.enrolled,
            directory::findCaller,
            cluster.links,
            requests.inFlight,
            services,
            join,
            cluster.loops,
            maxBytes));
  }

  private List<Problem> problems() {
    List<Problem> problems = new ArrayList<>(revocation.problems());
    // A revoked node is cut off and paused, so its other problems would give wrong advice.
    if (problems.isEmpty()) {
      problems.addAll(cluster.certificates.problems());
      problems.addAll(policy.first.problems());
      Circuits.Usage relayed = relays.fullest();
      new GrowthLimit(
              ProblemKind.RELAY_FULL,
              relayed.what(),
              relayed.most(),
              "add a node that the sites behind NATs can reach")
          .check("", relayed.used())
          .ifPresent(problems::add);
      problems.addAll(requests.problems());
      features.forEach(feature -> problems.addAll(feature.problems()));
    }
    problems.replaceAll(problem -> problem.reportedBy(name(), cluster.self.site()));
    return QuorumLossProblems.explain(
        problems,
        policy.store().status(),
        cluster.members::all,
        node -> cluster.enrolled.current().revoked(node).map(RevokedBody::name),
        name());
  }

  /** True if clients should use this node. */
  private boolean isReady() {
    return phase.get() == Phase.READY && !policy.first.isAwaited() && !revocation.isReported();
  }

  private void stopWork() {
    publishReadiness();
    features.forEach(Feature::stopWork);
  }

  private synchronized void publishReadiness() {
    api.setReady(isReady());
  }

  private static InetSocketAddress address(NodeConfig.Listen listen) {
    return new InetSocketAddress(listen.bind(), listen.port());
  }

  /** The id of this node. */
  public NodeId nodeId() {
    return cluster.id;
  }

  /** The node's name, or the start of its id if it has none. */
  public String name() {
    return cluster.self.name();
  }

  /** The address for other nodes. */
  public Endpoint meshEndpoint() {
    return cluster.advertisement.mesh();
  }

  /** The address of the gRPC port for clients. */
  public Endpoint apiEndpoint() {
    return cluster.advertisement.api();
  }

  /** The address of the gRPC port in the form that CLI commands accept. */
  public String apiAddress() {
    return PortCertificates.address(config, apiEndpoint(), cluster.id);
  }

  /** The address that the HTTP port listens on; loopback if that has rules of its own. */
  public Endpoint httpEndpoint() {
    return new Endpoint(
        config.http().trustsLoopback() ? "127.0.0.1" : config.http().bind(), rest.port());
  }

  /** The engines that the node has now. */
  public List<EngineStatus> engines() {
    return requests.engines.list();
  }

  private String httpUrl() {
    NodeConfig.Http http = config.http();
    String host = http.onLoopback() ? http.bind() : apiEndpoint().host();
    return (http.plaintext() ? "http://" : "https://") + new Endpoint(host, rest.port());
  }

  /** The methods and paths that the HTTP port answers, those of all features included. */
  public List<String> httpOperations() {
    return rest.operations();
  }

  /** The node's metrics, those of all features included. */
  public Metrics metrics() {
    return requests.metrics;
  }

  /**
   * Gives free memory back to the operating system, mainly when the node has become quiet. Call it
   * only if the node has the process to itself.
   */
  public void reclaimMemoryWhenQuiet() {
    shutdown.add(requests.startReclaimer(cluster.runtime));
  }

  /**
   * Completes if the node must stop, so that the loader can start another release. The value is the
   * exit status that tells the loader why.
   */
  public CompletionStage<Integer> restart() {
    return restart;
  }

  /** Completes with the cause if a GPU has become unusable until the process restarts. */
  public CompletionStage<String> gpuLoss() {
    return gpuLoss;
  }

  /**
   * Leaves the mesh and waits at most {@code limit} for running requests. Call {@link #close}
   * afterwards.
   */
  public void drain(Duration limit) throws InterruptedException {
    phase.set(Phase.STOPPING);
    publishReadiness();
    features.forEach(Feature::drain);
    policy.handOver();
    ClusterWiring.leave(gossip);
    streams.close();
    long end = cluster.runtime.nanos() + limit.toNanos();
    mesh.shutdown();
    api.shutdown();
    rest.shutdown();
    mesh.awaitEnd(end);
    api.awaitEnd(end);
    rest.awaitEnd(end);
  }

  @Override
  public void close() {
    phase.set(Phase.STOPPING);
    shutdown.close();
  }
}
