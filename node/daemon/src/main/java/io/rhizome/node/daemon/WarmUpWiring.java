// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyChannelBuilder;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.config.EngineEntry;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.base.runtime.Version;
import io.rhizome.node.base.runtime.WorkerThread;
import io.rhizome.node.daemon.warmup.IdleWarmUp;
import io.rhizome.node.daemon.warmup.Route;
import io.rhizome.node.daemon.warmup.StandInEngine;
import io.rhizome.node.daemon.warmup.StandInMesh;
import io.rhizome.node.daemon.warmup.StandInModel;
import io.rhizome.node.daemon.warmup.WarmUpClient;
import io.rhizome.node.engines.EngineRegistry;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.mesh.members.Sightings;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.MeshServer;
import io.rhizome.node.models.AbsentHolders;
import io.rhizome.node.models.ManifestResolver;
import io.rhizome.node.models.MissingModels;
import io.rhizome.node.models.decisions.Decisions;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.InMemoryPolicyStore;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.PortAuthenticator;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.serving.api.ModelControl;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.dispatch.AdmissionDriver;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.dispatch.forward.ForwardService;
import io.rhizome.node.serving.dispatch.forward.GrpcForwarder;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.node.serving.ports.grpc.AdminChannels;
import io.rhizome.node.serving.ports.grpc.ApiServer;
import io.rhizome.node.serving.ports.grpc.InferenceService;
import io.rhizome.node.serving.ports.rest.RestServer;
import io.rhizome.scheduler.admission.AdmissionConfig;
import io.rhizome.scheduler.routers.Routers;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.LocalTime;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wires and runs the {@linkplain io.rhizome.node.daemon.warmup warm-up}: an entry node with the
 * public ports, and a holder to which it forwards. Each has models and an engine. They have no
 * gossip, voters or features, and write no file.
 */
final class WarmUpWiring {
  private static final Logger log = LoggerFactory.getLogger(WarmUpWiring.class);
  private static final InetSocketAddress FREE_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  private static final Duration TIMEOUT = WarmUpClient.TIMEOUT;
  private static final Bytes MESH_KEY = Bytes.of(new byte[32]);
  private static final int MAX_BYTES = 64 << 10;
  private static final int IN_FLIGHT_BYTES = 4 << 20;

  /** A start that loads large models takes long, which says nothing of the machine's speed. */
  private static final long MAX_NANOS = 2_000_000_000L;

  private final NodeRuntime runtime;
  private final ShutdownSequence shutdown;
  private final StateDirectory state;
  private final StandInMesh mesh = new StandInMesh();
  private final EventLoops loops;
  private final Executor blocking;

  private WarmUpWiring(NodeRuntime runtime, ShutdownSequence shutdown, StateDirectory state) {
    this.runtime = runtime;
    this.shutdown = shutdown;
    this.state = state;
    // The node's own loops would count the slow first requests as lag, and shed load.
    loops = shutdown.add(runtime.eventLoops(1));
    blocking = runtime.blockingPool(shutdown, "rhizome-warm-up");
  }

  /**
   * Starts the warm-up on a thread of its own. It sends at least one round of requests, and takes
   * three quarters as long as the node's start so far, so it lengthens the start by the same share
   * on a slow machine as on a fast one.
   *
   * @param startNanos the time at which the node began to start
   * @return opens when the last request has ended, or if the warm-up has failed
   */
  static CountDownLatch start(ClusterWiring cluster, long startNanos) {
    if (!isWanted()) {
      return new CountDownLatch(0);
    }
    long nowNanos = cluster.runtime.nanos();
    long endNanos = nowNanos + Math.min(MAX_NANOS, (nowNanos - startNanos) * 3 / 4);
    CountDownLatch ended = new CountDownLatch(1);
    WorkerThread worker =
        cluster.runtime.worker(
            "warm-up",
            () -> {
              try (ShutdownSequence parts = new ShutdownSequence()) {
                WarmUpClient client =
                    new WarmUpWiring(cluster.runtime, parts, cluster.state.in("warm-up")).wire();
                int rounds = 0;
                do {
                  for (Route route : Route.values()) {
                    client.send(route, WarmUpClient.ENTRY, rounds);
                    client.send(route, WarmUpClient.HOLDER, rounds);
                  }
                  rounds++;
                } while (cluster.runtime.nanos() - endNanos < 0);
                log.debug("warmed up with {} rounds of requests", rounds);
                // The node need not wait until the stand-ins have closed.
                ended.countDown();
              } catch (IOException | RuntimeException e) {
                log.warn(
                    "the warm-up failed, so the first requests will be slow: {}", e.toString());
              } finally {
                ended.countDown();
              }
            });
    cluster.shutdown.add(worker::awaitEnd);
    worker.start();
    return ended;
  }

  /** The launcher sets the property. Another program that runs nodes gets no warm-up. */
  private static boolean isWanted() {
    return Boolean.getBoolean("rhizome.warmUp");
  }

  /** Warms up the routes of the models that are loaded now or later, while the node is idle. */
  static void continueWhileIdle(
      ClusterWiring cluster, ServingWiring requests, List<Feature> features) {
    if (isWanted()) {
      IdleWarmUp warmUp =
          cluster.shutdown.add(
              new IdleWarmUp(
                  requests.local.models(),
                  requests.local.executor(),
                  new IdlePort(cluster, requests, features)));
      cluster.membership.onChange(view -> warmUp.onModelsChanged());
      warmUp.onModelsChanged();
    }
  }

  private record IdlePort(ClusterWiring cluster, ServingWiring requests, List<Feature> features)
      implements IdleWarmUp.Port {
    /** A node with peers sends each fourth request through the mesh. */
    private static final int FORWARDED_SHARE = 4;

    @Override
    public void start(WorkerThread.Work work) {
      cluster.runtime.worker("warm-up", work).start();
    }

    @Override
    public IdleWarmUp.StandIns openStandIns() throws IOException, InterruptedException {
      boolean hasPeers = cluster.membership.get().members().size() > 1;
      ShutdownSequence parts = new ShutdownSequence();
      try {
        WarmUpClient client =
            new WarmUpWiring(cluster.runtime, parts, cluster.state.in("warm-up")).wire();
        return new IdleWarmUp.StandIns() {
          @Override
          public void send(Route route, int number) throws IOException {
            client.send(route, WarmUpClient.ENTRY, number);
            if (hasPeers && number % FORWARDED_SHARE == 0) {
              client.send(route, WarmUpClient.HOLDER, number / FORWARDED_SHARE);
            }
          }

          @Override
          public void close() {
            parts.close();
          }
        };
      } catch (IOException | InterruptedException | RuntimeException e) {
        parts.close();
        throw e;
      }
    }

    @Override
    public boolean isBusy() {
      return requests.serving.activeRequests() > 0
          || requests.local.executor().hasRuntimeTrial()
          || features.stream().anyMatch(Feature::isBusy);
    }

    @Override
    public long endedRequests() {
      RequestCounters counters = requests.serving.counters();
      return counters.served() + counters.forwarded() + counters.failed();
    }

    @Override
    public long nanos() {
      return cluster.runtime.nanos();
    }

    @Override
    public void pause(long nanos) throws InterruptedException {
      TimeUnit.NANOSECONDS.sleep(nanos);
    }
  }

  /** Waits for a warm-up, but lets the node become ready without one that has stalled. */
  static void awaitEnd(CountDownLatch ended, Duration limit) throws InterruptedException {
    if (!ended.await(limit.toNanos(), TimeUnit.NANOSECONDS)) {
      log.warn(
          "the warm-up has not ended after {} s, so the first requests will be slow",
          limit.toSeconds());
    }
  }

  private WarmUpClient wire() throws IOException, InterruptedException {
    StandIn entry = new StandIn(WarmUpClient.ENTRY);
    StandIn holder = new StandIn(WarmUpClient.HOLDER);
    Endpoint address = holder.startMeshServer();
    WarmUpClient client = entry.startPublicPorts();
    holder.advertise(address);
    entry.advertise(new Endpoint(address.host(), 1));
    return client;
  }

  /** The request path of one node, made of the same classes as in {@link ServingWiring}. */
  private final class StandIn {
    private final String name;
    private final NodeId id;
    private final Supplier<MembershipView> membership;
    private final StandInModel model;
    private final InFlightBytes inFlight = new InFlightBytes(IN_FLIGHT_BYTES, runtime::nanos);
    private final ParserThreads parsers = new ParserThreads(loops, blocking);
    private final CountDownLatch engineProbed = new CountDownLatch(1);
    private final PolicyStore policy;
    private final Access access;
    private final MeshTls tls;
    private final MeshChannels channels;
    private final EngineRegistry engines;
    private final Serving serving;

    StandIn(String name) throws IOException {
      this.name = name;
      Identity identity = mesh.admit();
      id = identity.nodeId();
      membership = () -> mesh.viewOf(id);
      model = new StandInModel(name, blocking::execute);
      policy = new InMemoryPolicyStore(id, (held, proposal) -> {}, runtime::wallMillis);
      access = shutdown.add(Access.watching(policy, "", runtime::nanos, runtime::wallMillis));
      tls = new MeshTls(identity, mesh);
      channels =
          shutdown.add(
              new MeshChannels(loops, tls, membership, MAX_BYTES, new LinkTraffic("", node -> "")));
      engines = openEngines();
      serving =
          new Serving(
              new Serving.Dependencies(
                  id,
                  membership,
                  new MissingModels(
                      membership,
                      new AbsentHolders(
                          new Sightings(membership, mesh::isNode, runtime::wallMillis)),
                      FarMembers.none()),
                  (wanted, version) ->
                      CompletableFuture.failedFuture(new UnsupportedOperationException()),
                  (large, task) -> task.run(),
                  model,
                  model,
                  new GrpcForwarder(channels, inFlight),
                  peer -> {},
                  engines,
                  TIMEOUT,
                  () -> MESH_KEY,
                  null),
              access::requireModel,
              PolicyRouting.watching(policy, new Routers(List.of()), () -> LocalTime.NOON),
              new AdmissionDriver(AdmissionConfig.of(2, 8), runtime::nanos),
              inFlight,
              runtime);
    }

    private EngineRegistry openEngines() throws IOException {
      String url =
          shutdown.add(new StandInEngine(FREE_PORT, WarmUpClient.chatModel(name), loops)).url();
      EngineRegistry opened =
          EngineRegistry.open(
              List.of(new EngineEntry(url, "", List.of(), List.of())),
              state,
              new EngineRegistry.Dependencies(
                  parsers,
                  membership,
                  Stream::empty,
                  new Decisions(state, write -> {}),
                  node -> false,
                  FREE_PORT.getAddress()::getHostAddress,
                  models -> engineProbed.countDown(),
                  List::of,
                  () -> false,
                  chatModel -> false,
                  () -> MESH_KEY,
                  runtime::nanos));
      shutdown.add(opened::closeWithoutSaving);
      opened.tick();
      return opened;
    }

    void advertise(Endpoint address) throws IOException, InterruptedException {
      if (!engineProbed.await(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
        throw new IOException("its engine on loopback does not answer");
      }
      List<Residency> held =
          Stream.concat(model.resident().stream(), engines.models().stream()).toList();
      mesh.advertise(id, address, held);
    }

    Endpoint startMeshServer() throws IOException {
      return shutdown
          .add(
              MeshServer.start(
                  FREE_PORT,
                  tls,
                  mesh,
                  peer -> CompletableFuture.completedFuture(null),
                  channels.links(),
                  inFlight,
                  List.of(new ForwardService(id, serving, loops).asPeerService(MAX_BYTES)),
                  () -> ServerServiceDefinition.builder("NoJoin").build(),
                  loops,
                  MAX_BYTES))
          .localAddress();
    }

    WarmUpClient startPublicPorts() throws IOException {
      ServedModels served =
          new ServedModels(
              model,
              new ManifestResolver(
                  model,
                  (holder, manifest) -> CompletableFuture.failedFuture(new IOException("unsigned")),
                  (signer, manifest, signature) -> false,
                  membership,
                  serving.missing()),
              ModelNames.watching(policy, serving::holders),
              membership,
              serving.counters(),
              Version.NUMBER);
      Ingress ingress =
          new Ingress(
              new Ingress.Dependencies(
                  access,
                  serving,
                  served,
                  parsers,
                  TIMEOUT.toNanos(),
                  TIMEOUT.toNanos(),
                  MAX_BYTES));
      ModelControl control =
          new ModelControl(
              false,
              loaded -> CompletableFuture.completedFuture(null),
              unloaded -> CompletableFuture.completedFuture(null));
      PortAuthenticator callers = new PortAuthenticator(access, false);
      OperatorProofs proofs = new OperatorProofs(id, mesh, runtime::nanos);
      InferenceService inference =
          new InferenceService(access, serving, served, ingress, control, () -> true);
      ApiServer api =
          shutdown.add(
              new ApiServer(
                  List.of(PublicService.of(inference::definition, InferenceService.PERMISSIONS)),
                  callers,
                  proofs,
                  serving.requestIds(),
                  loops,
                  inFlight,
                  new ApiServer.Requests(MAX_BYTES, TIMEOUT.toNanos())));
      api.listen(FREE_PORT);
      RestServer rest =
          shutdown.add(
              RestServer.start(
                  FREE_PORT,
                  new RestServer.Settings(TIMEOUT, MAX_BYTES, List.of(), host -> false, null),
                  callers,
                  ingress,
                  serving,
                  served,
                  control,
                  shutdown.add(new AdminChannels(id, channels::to)),
                  proofs,
                  List.of(),
                  () -> true,
                  () -> "",
                  loops,
                  blocking));
      return shutdown.add(
          new WarmUpClient(
              new InetSocketAddress(FREE_PORT.getAddress(), rest.port()), connect(api.port())));
    }
  }

  private ManagedChannel connect(int port) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(new InetSocketAddress(FREE_PORT.getAddress(), port))
            .usePlaintext()
            .eventLoopGroup(loops.group())
            .channelType(loops.clientChannel())
            .directExecutor()
            .offloadExecutor(blocking)
            .build();
    shutdown.add(channel::shutdownNow);
    return channel;
  }
}
