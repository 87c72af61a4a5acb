// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.GossipConfig;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.SwimEvent;
import io.rhizome.gossip.transport.GossipLoop;
import io.rhizome.node.access.Access;
import io.rhizome.node.access.PortAuthenticator;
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
import io.rhizome.node.api.grpc.PolicyRecoveryPort;
import io.rhizome.node.api.grpc.PolicyService;
import io.rhizome.node.api.grpc.RouteExplainer;
import io.rhizome.node.api.rest.RestServer;
import io.rhizome.node.cluster.Membership;
import io.rhizome.node.cluster.NodeAdvertisement;
import io.rhizome.node.config.DirectoryLock;
import io.rhizome.node.config.HeapShares;
import io.rhizome.node.config.NodeConfig;
import io.rhizome.node.discovery.LanDiscovery;
import io.rhizome.node.discovery.OwnAddress;
import io.rhizome.node.discovery.SystemInterfaces;
import io.rhizome.node.engines.LocalEngines;
import io.rhizome.node.executor.ExecutorConfig;
import io.rhizome.node.executor.LocalExecutor;
import io.rhizome.node.identity.AdminGuard;
import io.rhizome.node.identity.BootEpoch;
import io.rhizome.node.identity.Identity;
import io.rhizome.node.identity.MeshTls;
import io.rhizome.node.identity.OperatorProofs;
import io.rhizome.node.identity.Signing;
import io.rhizome.node.identity.admission.AdmissionFile;
import io.rhizome.node.identity.admission.Admissions;
import io.rhizome.node.identity.admission.InitialAdmissions;
import io.rhizome.node.identity.admission.JoinHandler;
import io.rhizome.node.identity.admission.PolicyAdmittedMembers;
import io.rhizome.node.mesh.BlockingCalls;
import io.rhizome.node.mesh.EpochExchangeService;
import io.rhizome.node.mesh.EventLoops;
import io.rhizome.node.mesh.GossipStreams;
import io.rhizome.node.mesh.GrpcForwarder;
import io.rhizome.node.mesh.GrpcModelSource;
import io.rhizome.node.mesh.GrpcVoterTransport;
import io.rhizome.node.mesh.JoinService;
import io.rhizome.node.mesh.MeshChannels;
import io.rhizome.node.mesh.MeshServer;
import io.rhizome.node.mesh.PolicyFeedService;
import io.rhizome.node.mesh.RaftService;
import io.rhizome.node.mesh.VotingEpoch;
import io.rhizome.node.models.ManifestResolver;
import io.rhizome.node.models.ModelSource;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.ModelsConfig;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.quorum.QuorumMember;
import io.rhizome.node.resources.RouterSpec;
import io.rhizome.node.routing.PolicyRouting;
import io.rhizome.node.serving.AdmissionDriver;
import io.rhizome.node.serving.InFlightBytes;
import io.rhizome.node.serving.LoadSurvey;
import io.rhizome.node.serving.ModelNames;
import io.rhizome.node.serving.Serving;
import io.rhizome.node.serving.Tracing;
import io.rhizome.node.telemetry.LogFormat;
import io.rhizome.node.telemetry.Metrics;
import io.rhizome.node.telemetry.OtlpTracing;
import io.rhizome.node.telemetry.SlowRequestLog;
import io.rhizome.node.telemetry.TraceIds;
import io.rhizome.scheduler.admission.AdmissionConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One running node: makes the parts, starts them in order, stops them in the reverse.
 *
 * <p>Thread rule: {@link #start}, {@link #drain} and {@link #close} block and are called once each,
 * by one thread; the rest is for any thread.
 */
public final class Node implements AutoCloseable {
  /** The version of this build. */
  public static final String VERSION = "0.1.0";

  private static final Logger log = LoggerFactory.getLogger(Node.class);
  private static final Duration LEAVE_LIMIT = Duration.ofSeconds(1);
  private static final Duration TICK = Duration.ofMillis(250);

  private final NodeConfig config;
  private final ShutdownSequence teardown;
  private final NodeId id;
  private final NodeAdvertisement presence;
  private final LocalExecutor executor;
  private final Models models;
  private final Membership membership;
  private final GossipStreams streams;
  private final GossipLoop gossip;
  private final Serving serving;
  private final MeshServer mesh;
  private final ApiServer api;
  private final RestServer rest;
  private final RevocationNotice revocation = new RevocationNotice(this::showReady);
  private volatile boolean ready;

  /**
   * Starts a node. When this returns it serves, with every model that it served when it last
   * stopped.
   *
   * @throws IOException naming the file, directory or port that is in the way
   */
  public static Node start(NodeConfig config) throws IOException, InterruptedException {
    ShutdownSequence teardown = new ShutdownSequence();
    try {
      return new Node(config, teardown);
    } catch (IOException | InterruptedException | RuntimeException e) {
      teardown.close();
      throw e;
    }
  }

  private Node(NodeConfig config, ShutdownSequence teardown)
      throws IOException, InterruptedException {
    this.config = config;
    this.teardown = teardown;
    LogFormat.apply(config.telemetry().jsonLogs());
    teardown.add(DirectoryLock.acquire(config.data()));
    PrivateDirectory.create(config.data().resolve("models"));
    PrivateDirectory.create(config.data().resolve("jobs"));
    ExecutorConfig capacity = capacity();
    executor = teardown.add(LocalExecutor.start(capacity));
    AdmissionDriver gate =
        new AdmissionDriver(
            AdmissionConfig.of(capacity.workers(), capacity.queueCapacity()), System::nanoTime);

    Identity identity = Identity.loadOrCreate(config.data().resolve("identity/node.key"));
    AdmissionFile admissionFile = new AdmissionFile(config.data().resolve("policy"));
    InitialAdmissions belonging =
        InitialAdmissions.load(
            admissionFile, config.identity().roster(), config.identity().meshKey());
    PolicyAdmittedMembers admitted = new PolicyAdmittedMembers(belonging.known());
    id = identity.nodeId();
    if (!admitted.isNode(id)) {
      String why =
          admitted
              .now()
              .revocation(id)
              .orElse("node " + id + " is not admitted to this mesh, as far as is known here");
      throw new IOException(why + "; let it join in a new directory: rhizome join TOKEN DIR");
    }
    OwnAddress address =
        teardown.add(new OwnAddress(new SystemInterfaces(), config.mesh().onAnyIpv6()));
    presence =
        new NodeAdvertisement(config, address, NodeAdvertisement.labels(config, id, admitted));
    LogFormat.name(name());
    PortCertificates certificates = new PortCertificates(config, identity, presence);
    Signing signing = new Signing(identity, admitted);
    MeshTls tls = new MeshTls(identity, admitted);
    EventLoops loops = teardown.add(new EventLoops(Runtime.getRuntime().availableProcessors()));
    ExecutorService blocking = BlockingThreads.start(teardown, "rhizome-blocking");
    ExecutorService jobThreads = BlockingThreads.start(teardown, "jobs-calls");

    // Gossip needs what the models advertise, the models need whom gossip knows.
    membership = new Membership(id, admitted);
    MeshChannels channels =
        teardown.add(new MeshChannels(loops, tls, membership, config.request().maxBytes()));
    ModelSource source = new GrpcModelSource(channels, blocking);
    String meshId = belonging.known().mesh().orElseThrow();
    ExecutorService policyThreads = BlockingThreads.start(teardown, "rhizome-policy-files");
    PolicyWiring wiring = new PolicyWiring(config, identity, admitted, belonging, policyThreads);
    GrpcVoterTransport voters = new GrpcVoterTransport(channels);
    Epochs epochs = wiring.epochs();
    QuorumMember policies =
        teardown.add(wiring.policies(membership, channels, voters, epochs, !Files.exists(epoch())));
    boolean joinedPolicy = belonging.known().policy().version() > 0;
    Access access =
        teardown.add(
            Access.over(
                    policies.store(),
                    presence.labels().getOrDefault("region", ""),
                    System::nanoTime,
                    System::currentTimeMillis)
                .closedWhile(() -> joinedPolicy && policies.store().snapshot().version() == 0));
    models =
        teardown.add(
            Models.open(
                config.data().resolve("models"),
                ModelsConfig.DEFAULT
                    .withMaxBytesPerSecond(config.transfer().maxRate())
                    .withDevice(config.executor().device()),
                new Models.Ports(
                    executor, source, signing, membership, presence::hold, gate::requestsWait)));
    streams = teardown.add(new GossipStreams(id, loops, tls, admitted));
    gossip = teardown.add(startGossip(signing, belonging.known(), blocking));
    teardown.add(() -> leave(gossip));
    List<Endpoint> seeds = presence.otherSeeds();
    presence.tell(
        gossip,
        config.discover()
            ? teardown.add(new LanDiscovery(meshId, id.toString(), seeds, gossip::seeds))
            : null);
    membership.follow(gossip);
    membership.onChange(gossip, channels::onMembershipChange);

    LocalEngines engines =
        teardown.add(
            LocalEngines.open(
                config.engines(),
                config.data().resolve("engines.json"),
                new LocalEngines.Ports(
                    loops.group(),
                    blocking,
                    membership,
                    () -> presence.mesh().host(),
                    presence::attach,
                    executor::gpus,
                    System::nanoTime)));
    InFlightBytes inFlight =
        new InFlightBytes(
            HeapShares.forRequests(Runtime.getRuntime().maxMemory()), System::nanoTime);
    OtlpTracing tracing = startTracing();
    GrpcForwarder forwarder = new GrpcForwarder(channels, inFlight);
    serving =
        new Serving(
            new Serving.Parts(
                id,
                membership,
                models,
                executor,
                forwarder,
                membership::doubt,
                engines,
                config.request().streamIdleTimeout(),
                withSlowRequests(tracing)),
            access::requireModel,
            PolicyRouting.over(
                policies.store(), RouterSpec.KNOWN, () -> LocalTime.now(ZoneOffset.UTC)),
            gate,
            inFlight,
            System::nanoTime,
            ThreadLocalRandom::current);
    loops.every(TICK, serving::tick);
    loops.every(TICK, engines::tick);
    ModelNames names = ModelNames.over(policies.store(), serving::holders);
    JobsModule site =
        teardown.add(
            new JobsModule(
                config,
                new JobsModule.Ports(
                    id,
                    config.mesh().onAny() ? address.host() : config.mesh().bind(),
                    presence.labels(),
                    tls,
                    channels,
                    membership,
                    serving,
                    () -> serving.view().current(System.nanoTime()),
                    names,
                    loops,
                    BlockingThreads.start(teardown, "jobs-copies"))));
    Metrics metrics =
        new Metrics(
            new Metrics.Sources(
                serving.counters(),
                serving::load,
                models,
                models.transfers(),
                membership,
                gossip::stats,
                policies.store()::status,
                ProcessMemory::rssBytes,
                executor::gpus,
                engines::list,
                tracing));
    mesh =
        teardown.add(
            MeshServer.start(
                address(config.mesh()),
                tls,
                id,
                admitted,
                serving,
                models,
                List.of(
                    new PolicyFeedService(
                        id,
                        policies.store(),
                        new VotingEpoch(epochs, policies::votesIn),
                        policies.thread()),
                    new EpochExchangeService(epochs, policies.store()::status),
                    new RaftService(voters, policies::invited),
                    site.service(),
                    site.exchange(),
                    streams),
                new JoinService(
                    new JoinHandler(id, policies.store(), System::nanoTime),
                    admitted,
                    policies.store()),
                loops,
                new BlockingCalls(
                    blocking, jobThreads, BlockingThreads.start(teardown, "jobs-peers")),
                config.request().maxBytes()));
    OperatorProofs proofs = new OperatorProofs(id, admitted, System::nanoTime);
    ServedModels served =
        new ServedModels(
            models,
            new ManifestResolver(
                models,
                source,
                signing,
                membership,
                ModelsConfig.DEFAULT.manifestTimeout().toNanos()),
            names,
            membership,
            serving.counters(),
            VERSION);
    NamedModels named = new NamedModels(models, names);
    ModelControl control =
        new ModelControl(
            config.allowModelControl(),
            name -> named.load(name, 0, null, progress -> {}).thenAccept(loaded -> {}),
            name -> named.unload(name, 0).thenAccept(count -> {}));
    InferenceService inference =
        new InferenceService(
            access,
            serving,
            served,
            control,
            loops,
            this::isReady,
            config.request().defaultTimeout().toNanos());
    TenantJobs jobs = new TenantJobs(site.jobs(), access, names);
    AdminService admin =
        new AdminService(
            proofs,
            models,
            named,
            membership,
            new NodeStatus(
                    id,
                    presence,
                    membership,
                    serving,
                    executor,
                    List.of(
                        revocation::warnings,
                        site::warnings,
                        certificates::warnings,
                        this::pauseWarnings))
                ::now,
            new RouteExplainer(
                serving, served.names(), id, presence.labels().getOrDefault("region", "")),
            new LoadSurvey(forwarder),
            serving::nodeLoad,
            paused -> {
              serving.pause(paused);
              presence.pause(paused);
            });
    api =
        teardown.add(
            new ApiServer(
                inference.definition(),
                admin,
                new EngineService(engines),
                new PolicyService(
                    meshId,
                    policies.store(),
                    new PolicyRecoveryPort(epochs::current, policies::recover)),
                new JobService(jobs, loops::timers, jobThreads),
                new AccessGuard(
                    new PortAuthenticator(access, !config.api().onLoopback()),
                    new AdminGuard(proofs)),
                loops,
                new BlockingCalls(blocking, jobThreads, jobThreads),
                inFlight,
                new ApiServer.Requests(
                    config.request().maxBytes(), config.request().defaultTimeout().toNanos())));
    certificates.listen(api);
    rest =
        teardown.add(
            RestServer.start(
                new InetSocketAddress(config.http().bind(), config.http().port()),
                new RestServer.Settings(
                    config.request().defaultTimeout(),
                    config.request().maxBytes(),
                    config.http().corsOrigins(),
                    config.http().plaintext()
                        ? null
                        : certificates.of(config.http().certificate())),
                new PortAuthenticator(access, !config.http().onLoopback()),
                serving,
                served,
                control,
                jobs,
                this::isReady,
                metrics::scrape,
                loops,
                blocking,
                jobThreads));
    certificates.follow(policies.store(), loops, blocking);
    wiring.followAdmissions(admissionFile, policies, gossip, mesh, loops, tls, revocation);
    policies.start();
    wiring.found(policies);
    reload();
    ready = true;
    showReady();
    site.start();
  }

  private List<String> pauseWarnings() {
    return serving.isPaused()
        ? List.of("paused: others answer its clients; `rhizome resume` ends that")
        : List.of();
  }

  /** True if clients should use this node. */
  private boolean isReady() {
    return ready && revocation.warnings().isEmpty();
  }

  private synchronized void showReady() {
    api.setReady(isReady());
  }

  private ExecutorConfig capacity() {
    int workers = config.executor().workers();
    int cores = Runtime.getRuntime().availableProcessors();
    return new ExecutorConfig(
        workers == 0 ? cores : workers,
        config.executor().queue(),
        config.executor().onnxLibraries());
  }

  private Path epoch() {
    return config.data().resolve("identity/epoch");
  }

  private GossipLoop startGossip(Signing signing, Admissions known, ExecutorService blocking)
      throws IOException {
    return GossipLoop.start(
        new GossipLoop.Settings(
            id,
            new Endpoint(config.mesh().bind(), config.mesh().port()),
            GossipConfig.defaults(),
            known.meshKey().orElseThrow(),
            signing,
            BootEpoch.next(epoch()),
            presence.state(),
            presence.otherSeeds(),
            new Random(new SecureRandom().nextLong()),
            known.mesh().orElseThrow(),
            streams,
            event -> {
              if (event instanceof SwimEvent.EpochRaised raised) {
                blocking.execute(() -> keepEpoch(raised.epoch()));
              }
            }));
  }

  /** Should that fail, the mesh tells this node again when it next starts. */
  private void keepEpoch(int raised) {
    try {
      BootEpoch.raise(epoch(), raised);
    } catch (IOException e) {
      log.error("cannot keep boot epoch {}: {}", raised, e.getMessage());
    }
  }

  private @Nullable OtlpTracing startTracing() {
    String collector = config.telemetry().otlp();
    return collector.isEmpty()
        ? null
        : teardown.add(
            OtlpTracing.to(
                URI.create(collector),
                System.getenv(OtlpTracing.HEADERS_VARIABLE),
                id.toString(),
                name()));
  }

  /** Adds a log of slow requests, if the configuration asks for one. */
  private @Nullable Tracing withSlowRequests(@Nullable Tracing tracing) {
    Duration threshold = config.telemetry().slowRequests();
    return threshold.isZero()
        ? tracing
        : new SlowRequestLog(
            threshold, tracing == null ? new TraceIds() : tracing, System::nanoTime, log::info);
  }

  private void reload() throws InterruptedException {
    try {
      models.start().get();
    } catch (ExecutionException e) {
      log.error("the models of the last run could not be loaded", e.getCause());
    }
  }

  private static InetSocketAddress address(NodeConfig.Listen listen) {
    return new InetSocketAddress(listen.bind(), listen.port());
  }

  /** The id of this node. */
  public NodeId nodeId() {
    return id;
  }

  /** The node's name, or the start of its id if it has none. */
  public String name() {
    return presence.labels().getOrDefault("name", id.shortName());
  }

  /** The address for other nodes. */
  public Endpoint meshEndpoint() {
    return presence.mesh();
  }

  /** The address of the gRPC port for clients. */
  public Endpoint apiEndpoint() {
    return presence.api();
  }

  /** The address of the gRPC port as commands take it. */
  public String apiAddress() {
    return PortCertificates.address(config, apiEndpoint(), id);
  }

  /** The address that the HTTP port listens on. */
  public Endpoint httpEndpoint() {
    return new Endpoint(config.http().bind(), rest.port());
  }

  /**
   * Leaves in good order: says goodbye so that nobody sends more, finishes what runs, at most for
   * {@code limit} on each port. {@link #close} comes after.
   */
  public void drain(Duration limit) throws InterruptedException {
    ready = false;
    api.setReady(false);
    leave(gossip);
    streams.close();
    long end = System.nanoTime() + limit.toNanos();
    mesh.shutdown();
    api.shutdown();
    rest.shutdown();
    mesh.awaitEnd(end);
    api.awaitEnd(end);
    rest.awaitEnd(end);
  }

  private static void leave(GossipLoop gossip) {
    gossip.leave(LEAVE_LIMIT).toCompletableFuture().join();
  }

  @Override
  public void close() {
    ready = false;
    teardown.close();
  }
}
