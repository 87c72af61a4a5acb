// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static io.rhizome.node.Patience.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.ClockReading;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.daemon.admin.AdminEndpoints;
import io.rhizome.node.daemon.console.ConsoleEndpoints;
import io.rhizome.node.daemon.console.WaitingSignIns;
import io.rhizome.node.daemon.upgrade.UpgradeEndpoint;
import io.rhizome.node.engines.EngineEndpoints;
import io.rhizome.node.engines.ollama.OllamaEndpoints;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.executor.Executor.Inference;
import io.rhizome.node.executor.Executor.Responses;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.jobs.batch.JobEndpoints;
import io.rhizome.node.jobs.batch.TenantJobs;
import io.rhizome.node.mesh.identity.OperatorProofs;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.mesh.members.Sightings;
import io.rhizome.node.models.AbsentHolders;
import io.rhizome.node.models.ManifestResolver;
import io.rhizome.node.models.MissingModels;
import io.rhizome.node.models.download.ModelSource;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.placement.PlacementEndpoints;
import io.rhizome.node.models.rollout.RolloutEndpoints;
import io.rhizome.node.models.store.ModelUse;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.models.store.ReadyModels;
import io.rhizome.node.observability.alerts.AlertService;
import io.rhizome.node.observability.diagnosis.ProblemService;
import io.rhizome.node.observability.drift.DriftEndpoints;
import io.rhizome.node.observability.overview.ReportEndpoints;
import io.rhizome.node.observability.requests.RequestEndpoint;
import io.rhizome.node.pipelines.PipelineEndpoints;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.PortAuthenticator;
import io.rhizome.node.policy.access.TestPolicy;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.pairing.PairingEndpoints;
import io.rhizome.node.policy.quorum.PolicyEndpoints;
import io.rhizome.node.protocol.HopMetadata;
import io.rhizome.node.serving.api.FakeJobs;
import io.rhizome.node.serving.api.ModelControl;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.api.openai.LanguageModels;
import io.rhizome.node.serving.dispatch.AdmissionDriver;
import io.rhizome.node.serving.dispatch.Forwarder;
import io.rhizome.node.serving.dispatch.PlainRouting;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.dispatch.TraceContext;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.node.serving.dispatch.stats.TokenCounters;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.node.serving.ports.grpc.AdminChannels;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.admission.AdmissionConfig;
import io.rhizome.store.Datatype;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.ProcessingStep;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.TensorSpec;
import io.rhizome.v1.DriftServiceGrpc;
import io.rhizome.v1.ListAlertsResponse;
import io.rhizome.v1.ListPipelinesResponse;
import io.rhizome.v1.ListProblemsResponse;
import io.rhizome.v1.ListRolloutsResponse;
import io.rhizome.v1.PlacementServiceGrpc;
import io.rhizome.v1.UpgradeStatus;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * A node's HTTP port over two models, {@code echo} of floats and {@code eye} of byte strings, whose
 * executor gives each input's bytes back as the output of the same name, or fails as it is told. A
 * third one, {@code minilm}, gives vectors of two numbers.
 */
final class RestFixture implements AutoCloseable {
  static final int MAX_BYTES = 256 << 10;
  static final int MAX_IN_FLIGHT_BYTES = 600 << 10;

  private static final NodeId SELF = NodeId.ofPublicKey(new byte[] {0});
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Outlasts every wait of a test, so that a timeout cannot pass for a cancellation. */
  private static final Duration NODE_TIMEOUT = LIMIT.multipliedBy(3);

  /** The body of {@code /metrics}. */
  static final String METRICS = "# TYPE made_up counter\nmade_up 1\n";

  final ScriptedExecutor executor = new ScriptedExecutor();
  final PlainRouting routing = new PlainRouting();

  /** The engine beside this node. */
  final ScriptedEngines engines = new ScriptedEngines();

  /** The node's policy, initially empty. */
  final TestPolicy policy = new TestPolicy(0);

  /** The dead and departed members. */
  final List<Member> absent = new CopyOnWriteArrayList<>();

  /** The mesh's answer to a list of pipelines. */
  volatile CompletableFuture<ListPipelinesResponse> pipelines =
      CompletableFuture.completedFuture(ListPipelinesResponse.getDefaultInstance());

  /** Jobs of its site. */
  final FakeJobs jobs = new FakeJobs();

  /** Its clock stands still, so that no rate limit refills while a test runs. */
  private final Access access =
      Access.watching(policy.store(), "eu", () -> 0, System::currentTimeMillis);

  /** The memory that requests take. */
  final InFlightBytes memory = new InFlightBytes(MAX_IN_FLIGHT_BYTES, () -> 0);

  /** The way in for gRPC and jobs. */
  final Ingress ingress;

  /** The resolver of names, which rollouts steer. */
  final ModelNames names = ModelNames.watching(policy.store(), model -> Holders.NONE);

  private final EventLoops loops = NodeRuntime.system().eventLoops(2);
  private final ExecutorService blocking = Executors.newFixedThreadPool(2);
  private final AdminChannels channels = new AdminChannels(SELF, (peer, lane) -> null);
  private final HttpClient http;
  private final Serving serving;
  private final RestServer server;
  private volatile boolean ready = true;

  /** Names of the models that were loaded or unloaded. */
  final List<String> changed = new CopyOnWriteArrayList<>();

  /** The port, and a client that speaks HTTP/1.1 to it. */
  RestFixture() {
    this(HttpClient.Version.HTTP_1_1);
  }

  /** The port, and a client that speaks this version of HTTP to it. */
  RestFixture(HttpClient.Version version) {
    this(version, NODE_TIMEOUT);
  }

  /** The same, with a port that ends each request a few seconds after this timeout. */
  RestFixture(HttpClient.Version version, Duration portTimeout) {
    http = HttpClient.newBuilder().version(version).build();
    NoPeers none = new NoPeers(engines, absent);
    serving =
        new Serving(
            new Serving.Dependencies(
                SELF,
                none::membership,
                new MissingModels(
                    none::membership,
                    new AbsentHolders(new Sightings(none::membership, node -> true, () -> 0)),
                    FarMembers.none()),
                (wanted, wantedVersion) ->
                    CompletableFuture.failedFuture(new UnsupportedOperationException()),
                (large, task) -> task.run(),
                none,
                executor,
                none,
                peer -> {},
                engines,
                Duration.ofMinutes(10),
                () -> Bytes.EMPTY,
                null),
            access::requireModel,
            routing,
            new AdmissionDriver(new AdmissionConfig(8, 8, 64), System::nanoTime),
            memory,
            new NodeRuntime(System::nanoTime, InstantSource.system(), () -> new Random(1)));
    serving.missing().watch(policy.store());
    ServedModels served =
        new ServedModels(
            none,
            new ManifestResolver(
                none, none, (signer, id, signature) -> true, none::membership, serving.missing()),
            names,
            none::membership,
            serving.counters(),
            "1.2.3");
    ingress =
        new Ingress(
            new Ingress.Dependencies(
                access,
                serving,
                served,
                new ParserThreads(loops, blocking),
                NODE_TIMEOUT.toNanos(),
                NODE_TIMEOUT.toNanos(),
                MAX_BYTES));
    TenantJobs tenantJobs =
        new TenantJobs(
            jobs,
            access,
            served.names(),
            new LanguageModels(served, access, serving.engineNames(), serving.engineDetails())
                ::meshName,
            name -> 0,
            NodeRuntime.system());
    OperatorProofs proofs = new OperatorProofs(SELF, Enrollments.NONE, System::nanoTime);
    try {
      server =
          RestServer.start(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
              new RestServer.Settings(
                  portTimeout, MAX_BYTES, List.of("https://app.example"), host -> false, null),
              new PortAuthenticator(access, false),
              ingress,
              serving,
              served,
              new ModelControl(true, this::changed, this::changed),
              channels,
              proofs,
              List.of(
                  routes -> new JobEndpoints(routes, tenantJobs, blocking).add(),
                  routes ->
                      new PipelineEndpoints(
                              routes, () -> pipelines, (name, viewer) -> new CompletableFuture<>())
                          .add(),
                  routes -> new AdminEndpoints(routes).add(),
                  routes -> new EngineEndpoints(routes).add(),
                  RequestEndpoint::add,
                  routes ->
                      new OllamaEndpoints(
                              routes,
                              () -> {
                                throw new AssertionError("there is no Ollama");
                              })
                          .add(),
                  routes -> DriftEndpoints.add(routes, new DriftServiceGrpc.AsyncService() {}),
                  new ConsoleEndpoints(
                          new WaitingSignIns(() -> new ClockReading(0, 0)),
                          () -> "mesh",
                          policy.store(),
                          none::membership,
                          () -> "")
                      ::addTo,
                  routes ->
                      PlacementEndpoints.add(routes, new PlacementServiceGrpc.AsyncService() {}),
                  routes ->
                      new ReportEndpoints(routes, () -> CompletableFuture.completedFuture(METRICS))
                          .add(),
                  new ProblemService(site ->
                      CompletableFuture.completedFuture(ListProblemsResponse.getDefaultInstance()))
                      ::addRoutes,
                  new AlertService(
                          () ->
                              CompletableFuture.completedFuture(
                                  ListAlertsResponse.getDefaultInstance()),
                          receiver -> new CompletableFuture<>())
                      ::addRoutes,
                  routes ->
                      new PolicyEndpoints(routes, "mesh", policy.store()::image, List::of).add(),
                  routes ->
                      new PairingEndpoints(
                              routes,
                              () -> "mesh",
                              policy.store()::snapshot,
                              System::currentTimeMillis,
                              request -> new CompletableFuture<>(),
                              id -> new CompletableFuture<>())
                          .add(),
                  routes ->
                      UpgradeEndpoint.add(
                          routes,
                          () ->
                              CompletableFuture.completedFuture(
                                  UpgradeStatus.getDefaultInstance())),
                  routes ->
                      new RolloutEndpoints(
                              routes,
                              () -> "mesh",
                              () ->
                                  CompletableFuture.completedFuture(
                                      ListRolloutsResponse.getDefaultInstance()),
                              policy.store()::snapshot,
                              List::of,
                              names)
                          .add()),
              () -> ready,
              () -> METRICS,
              loops,
              blocking);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private CompletableFuture<Void> changed(String model) {
    changed.add(model);
    return CompletableFuture.completedFuture(null);
  }

  void ready(boolean now) {
    ready = now;
  }

  /** The tokens that clients used. */
  TokenCounters tokens() {
    return serving.counters().tokens();
  }

  RequestCounters counters() {
    return serving.counters();
  }

  /** The requests that ended without an answer. */
  long failedRequests() {
    return serving.counters().failed();
  }

  List<String> operations() {
    return server.operations();
  }

  int port() {
    return server.port();
  }

  HttpRequest.Builder to(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port() + path)).timeout(LIMIT);
  }

  HttpResponse<byte[]> send(HttpRequest request) throws IOException, InterruptedException {
    return http.send(request, BodyHandlers.ofByteArray());
  }

  HttpResponse<byte[]> get(String path) throws IOException, InterruptedException {
    return send(to(path).build());
  }

  static void assertTimed(HttpResponse<?> answer) {
    assertThat(answer.headers().allValues("server-timing"))
        .singleElement()
        .asString()
        .matches("network#, queue#, preparation#, model#".replace("#", ";dur=\\d+\\.\\d{3}"));
  }

  HttpResponse<byte[]> post(String path, byte[] body, String... headers)
      throws IOException, InterruptedException {
    return post(path, BodyPublishers.ofByteArray(body), headers);
  }

  HttpResponse<byte[]> post(String path, BodyPublisher body, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request = to(path).POST(body);
    if (headers.length > 0) {
      request.headers(headers);
    }
    return send(request.build());
  }

  CompletableFuture<HttpResponse<byte[]>> begin(String path, byte[] body) {
    return begin(to(path).POST(BodyPublishers.ofByteArray(body)).build());
  }

  CompletableFuture<HttpResponse<byte[]>> begin(HttpRequest request) {
    return http.sendAsync(request, BodyHandlers.ofByteArray());
  }

  /** Stops accepting, and waits for what runs. */
  void drain() throws InterruptedException {
    server.shutdown();
    server.awaitEnd(System.nanoTime() + LIMIT.toNanos());
  }

  static JsonNode json(HttpResponse<byte[]> response) throws IOException {
    return JSON.readTree(response.body());
  }

  @Override
  public void close() {
    server.close();
    channels.close();
    blocking.shutdownNow();
    loops.close();
  }

  /** A model source without peers. */
  private record NoPeers(ScriptedEngines engines, List<Member> absent)
      implements ReadyModels, ModelSource, Forwarder {
    @Override
    public Executor.Cancellable forward(
        NodeId to,
        HopMetadata hop,
        byte[] message,
        @Nullable TraceContext trace,
        Forwarder.Result result) {
      throw new AssertionError("there are no peers");
    }

    @Override
    public StreamHandle stream(
        NodeId to,
        HopMetadata hop,
        EngineRequest request,
        @Nullable TraceContext trace,
        Forwarder.StreamResult result) {
      throw new AssertionError("no peers");
    }

    @Override
    public void probeLoad(NodeId peer, String model, String router, Forwarder.LoadAnswer answer) {
      throw new AssertionError("there are no peers");
    }

    private static final List<ReadyModel> MODELS =
        List.of(
            model("echo", "x:FP32[-1]", "x:FP32[-1]"),
            model("eye", "x:FP32[-1,1,8,8]", "x:BYTES[-1]", "decode(gray)", "resize(8,8)"),
            model("minilm", "text:BYTES[-1]", "embedding:FP32[-1,2]"));

    private static ReadyModel model(
        String name, String input, String output, String... preprocess) {
      return new ReadyModel(
          Digest.sha256(name.getBytes(StandardCharsets.UTF_8)),
          new Manifest(
              name,
              3,
              "echo",
              List.of(),
              List.of(TensorSpec.parse(input)),
              List.of(TensorSpec.parse(output)),
              new TreeMap<>(),
              ProcessingStep.parseAll(String.join(" ", preprocess)),
              List.of(),
              null));
    }

    MembershipView membership() {
      Endpoint address = new Endpoint("127.0.0.1", 1);
      List<Residency> held = new ArrayList<>(resident());
      held.addAll(engines.models());
      NodeState state = new NodeState(address, address, new TreeMap<>(), held);
      TreeMap<NodeId, Member> members = new TreeMap<>();
      members.put(SELF, new Member(SELF, Member.Status.ALIVE, 1, state, 0));
      absent.forEach(member -> members.put(member.id(), member));
      return new MembershipView(SELF, held.size() + absent.size(), members);
    }

    @Override
    public Optional<ReadyModel> ready(String name, long version) {
      return version != 0 && version != 3
          ? Optional.empty()
          : MODELS.stream().filter(model -> model.manifest().name().equals(name)).findFirst();
    }

    @Override
    public CompletableFuture<ReadyModel> loadStored(String name, long version) {
      throw new AssertionError("nothing is on disk only");
    }

    @Override
    public ModelUse use(Digest id) {
      return new ModelUse();
    }

    @Override
    public Optional<SignedManifest> manifest(Digest id) {
      return Optional.empty();
    }

    @Override
    public List<Residency> resident() {
      return MODELS.stream()
          .map(model ->
              new Residency(
                  model.manifest().name(), 3, model.id().toString(), Residency.State.READY))
          .toList();
    }

    @Override
    public CompletionStage<SignedManifest> manifest(NodeId holder, Digest id) {
      throw new AssertionError("there are no peers");
    }
  }

  /** Answers at once, unless told to fail or to hang. */
  static final class ScriptedExecutor implements Executor {
    volatile @Nullable InferenceException failure;
    volatile boolean hangs;
    volatile Datatype answers = Datatype.FP32;
    volatile boolean brokenAnswers;

    /** The rows that each answer marks as cut, at 16 tokens. */
    volatile List<Integer> cut = List.of();

    /** Responses to requests that arrived while the executor hung. */
    final BlockingQueue<Runnable> waiting = new LinkedBlockingQueue<>();

    void answerWell() {
      failure = null;
      hangs = false;
      waiting.clear();
      answers = Datatype.FP32;
      brokenAnswers = false;
    }

    @Override
    public CompletionStage<Void> load(Digest id, Manifest manifest, Path directory, Device device) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Void> unload(Digest id) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public Cancellable infer(Inference request, Responses responses) {
      InferenceException broken = failure;
      if (broken != null) {
        responses.onFailed(broken);
      } else if (hangs) {
        waiting.add(() -> answer(request, responses));
      } else {
        answer(request, responses);
      }
      return () -> {};
    }

    private void answer(Inference request, Responses responses) {
      responses.onStarted();
      if (!cut.isEmpty()) {
        responses.onTruncated(cut, 16);
      }
      responses.onResponse(request.inputs().stream().map(this::echo).toList());
      responses.onCompleted();
    }

    private Tensor echo(Tensor input) {
      if (input.name().equals("text")) {
        int texts = input.shape().get(0).intValue();
        ByteBuffer vectors = ByteBuffer.allocate(texts * 8).order(ByteOrder.LITTLE_ENDIAN);
        for (int i = 0; i < texts; i++) {
          vectors.putFloat(i).putFloat(0.5f);
        }
        return new Tensor("embedding", Datatype.FP32, List.of((long) texts, 2L), vectors.flip());
      }
      return new Tensor(
          input.name(),
          answers,
          input.shape(),
          brokenAnswers ? input.data().slice(0, 1) : input.data());
    }

    @Override
    public void close() {}
  }
}
