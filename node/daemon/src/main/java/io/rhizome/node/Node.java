// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.transport.GossipLoop;
import io.rhizome.node.api.grpc.ApiServer;
import io.rhizome.node.api.overview.NodeStatus;
import io.rhizome.node.api.rest.RestServer;
import io.rhizome.node.batch.JobsModule;
import io.rhizome.node.cluster.PortCertificates;
import io.rhizome.node.cluster.RevocationNotice;
import io.rhizome.node.cluster.join.JoinService;
import io.rhizome.node.config.DirectoryLock;
import io.rhizome.node.config.NodeConfig;
import io.rhizome.node.executor.LocalExecutor;
import io.rhizome.node.identity.admission.JoinHandler;
import io.rhizome.node.mesh.GossipStreams;
import io.rhizome.node.mesh.MeshServer;
import io.rhizome.node.mesh.PeerService;
import io.rhizome.node.models.transfer.ModelService;
import io.rhizome.node.placement.PlacementPeerService;
import io.rhizome.node.quorum.peers.EpochExchangeService;
import io.rhizome.node.quorum.peers.PolicyFeedService;
import io.rhizome.node.quorum.peers.RaftService;
import io.rhizome.node.quorum.peers.VotingEpoch;
import io.rhizome.node.rollout.RolloutPeerService;
import io.rhizome.node.runtime.BlockingCalls;
import io.rhizome.node.runtime.BlockingThreads;
import io.rhizome.node.runtime.PrivateDirectory;
import io.rhizome.node.runtime.ShutdownSequence;
import io.rhizome.node.serving.forward.ForwardService;
import io.rhizome.node.telemetry.LogFormat;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running node. Starts its subsystems in order and stops them in reverse order.
 *
 * <p>{@link #start}, {@link #drain} and {@link #close} block, and one thread calls each of them
 * once. All other methods are thread-safe.
 */
public final class Node implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Node.class);

  private final NodeConfig config;
  private final ShutdownSequence shutdown;
  private final ClusterWiring cluster;
  private final PolicyWiring policy;
  private final GossipStreams streams;
  private final GossipLoop gossip;
  private final ServingWiring requests;
  private final PlacementWiring placement;
  private final MeshServer mesh;
  private final ApiServer api;
  private final RestServer rest;
  private final RevocationNotice revocation = new RevocationNotice(this::publishReadiness);
  private volatile boolean ready;

  /**
   * Starts a node. On return, the node serves the models that it served before it last stopped.
   *
   * @throws IOException if a file, directory or port is unusable; the message names it
   */
  public static Node start(NodeConfig config) throws IOException, InterruptedException {
    ShutdownSequence shutdown = new ShutdownSequence();
    try {
      return new Node(config, shutdown);
    } catch (IOException | InterruptedException | RuntimeException e) {
      shutdown.close();
      throw e;
    }
  }

  private Node(NodeConfig config, ShutdownSequence shutdown)
      throws IOException, InterruptedException {
    this.config = config;
    this.shutdown = shutdown;
    LogFormat.apply(config.telemetry().jsonLogs());
    shutdown.add(DirectoryLock.acquire(config.data()));
    PrivateDirectory.create(config.data().resolve("models"));
    PrivateDirectory.create(config.data().resolve("jobs"));
    LocalExecutor executor =
        shutdown.add(LocalExecutor.start(ServingWiring.executorConfig(config)));
    cluster = new ClusterWiring(config, shutdown);
    policy = new PolicyWiring(cluster);
    // Models open before gossip starts, because gossip advertises them.
    ServingWiring.LocalModels models = ServingWiring.openModels(cluster, executor);
    streams =
        shutdown.add(new GossipStreams(cluster.id, cluster.loops, cluster.tls, cluster.admitted));
    gossip = cluster.startGossip(streams);
    requests = new ServingWiring(cluster, policy, models, gossip);
    placement = new PlacementWiring(cluster, policy, requests);
    JobsModule jobs = openJobs();
    ApiWiring ports = new ApiWiring(cluster, policy, requests, jobs, status(jobs), this::isReady);
    mesh = startMeshServer(jobs, ports);
    api = ports.startGrpc(placement.control, placement.rollouts);
    rest = ports.startHttp();
    cluster.certificates.startRenewal(policy.store(), cluster.loops, cluster.blocking);
    policy.followAdmissions(gossip, mesh, revocation);
    policy.start();
    reloadModels();
    ready = true;
    publishReadiness();
    jobs.start();
    placement.driver.start();
  }

  private JobsModule openJobs() throws IOException {
    return shutdown.add(
        new JobsModule(
            config,
            new JobsModule.Ports(
                cluster.id,
                config.mesh().onAny() ? cluster.address.host() : config.mesh().bind(),
                cluster.advertisement.labels(),
                cluster.tls,
                cluster.channels,
                cluster.membership,
                requests.ingress,
                requests.inFlight,
                () -> requests.serving.view().current(System.nanoTime()),
                requests.names,
                cluster.loops,
                BlockingThreads.start(shutdown, "jobs-copies"))));
  }

  private MeshServer startMeshServer(JobsModule jobs, ApiWiring ports) throws IOException {
    return shutdown.add(
        MeshServer.start(
            address(config.mesh()),
            cluster.tls,
            cluster.admitted,
            cluster.traffic,
            requests.inFlight,
            Stream.concat(
                    Stream.of(
                        new ForwardService(cluster.id, requests.serving, cluster.loops)
                            .asPeerService(config.request().maxBytes())),
                    Stream.of(
                            new ModelService(requests.local.models().exports()),
                            new PolicyFeedService(
                                cluster.id,
                                policy.store(),
                                new VotingEpoch(policy.epochs, policy.quorum::voterEpoch),
                                policy.quorum.thread()),
                            new EpochExchangeService(policy.epochs, policy.store()::status),
                            new RaftService(policy.voters, policy.quorum::acceptInvitation),
                            new PlacementPeerService(placement.driver),
                            new RolloutPeerService(placement.rollouts),
                            requests.sites.exchange(),
                            jobs.service(),
                            jobs.exchange(),
                            ports.activity(),
                            ports.relayedAdmin(),
                            streams)
                        .map(PeerService::of))
                .toList(),
            new JoinService(
                new JoinHandler(cluster.id, policy.store(), System::nanoTime),
                cluster.admitted,
                policy.store()),
            cluster.loops,
            new BlockingCalls(
                cluster.blocking,
                cluster.jobThreads,
                BlockingThreads.start(shutdown, "jobs-peers")),
            config.request().maxBytes()));
  }

  private NodeStatus status(JobsModule jobs) {
    return new NodeStatus(
        cluster.id,
        cluster.advertisement,
        cluster.membership,
        requests.serving,
        requests.local.executor(),
        List.of(
            revocation::warnings,
            jobs::warnings,
            requests.sites.inventory()::warnings,
            cluster.certificates::warnings,
            this::pauseWarnings));
  }

  private List<String> pauseWarnings() {
    return requests.serving.isPaused()
        ? List.of("paused: other nodes serve its requests until `rhizome resume`")
        : List.of();
  }

  /** True if clients should use this node. */
  private boolean isReady() {
    return ready && revocation.warnings().isEmpty();
  }

  private synchronized void publishReadiness() {
    api.setReady(isReady());
  }

  private void reloadModels() throws InterruptedException {
    try {
      requests.local.models().start().get();
    } catch (ExecutionException e) {
      log.error("the models of the last run could not be loaded", e.getCause());
    }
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
    return cluster.name();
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

  /** The address that the HTTP port listens on. */
  public Endpoint httpEndpoint() {
    return new Endpoint(config.http().bind(), rest.port());
  }

  /**
   * Leaves the mesh and waits at most {@code limit} for running requests. Call {@link #close}
   * afterwards.
   */
  public void drain(Duration limit) throws InterruptedException {
    ready = false;
    api.setReady(false);
    placement.driver.close();
    placement.rollouts.close();
    ClusterWiring.leave(gossip);
    streams.close();
    long end = System.nanoTime() + limit.toNanos();
    mesh.shutdown();
    api.shutdown();
    rest.shutdown();
    mesh.awaitEnd(end);
    api.awaitEnd(end);
    rest.awaitEnd(end);
  }

  @Override
  public void close() {
    ready = false;
    shutdown.close();
  }
}
