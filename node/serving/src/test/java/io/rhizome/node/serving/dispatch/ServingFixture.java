// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.rhizome.client.Responses;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.executor.Executor.Inference;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.mesh.members.Sightings;
import io.rhizome.node.models.AbsentHolders;
import io.rhizome.node.models.MissingModels;
import io.rhizome.node.models.store.ModelUse;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.models.store.ReadyModels;
import io.rhizome.node.policy.routing.Routing;
import io.rhizome.node.protocol.HopMetadata;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.dispatch.view.ClusterViewBuilder;
import io.rhizome.node.serving.engine.Continuation;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.admission.AdmissionConfig;
import io.rhizome.scheduler.admission.Batch;
import io.rhizome.scheduler.prompts.Prompt;
import io.rhizome.store.Datatype;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.TensorSpec;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Serving} in a fake mesh with virtual time. Records attempts for the test to complete.
 */
final class ServingFixture {
  static final NodeId SELF = NodeId.ofPublicKey(new byte[] {0});
  static final NodeId A = NodeId.ofPublicKey(new byte[] {1});
  static final NodeId B = NodeId.ofPublicKey(new byte[] {2});
  static final byte[] MESSAGE =
      ModelInferRequest.newBuilder()
          .setModelName("digits")
          .setId("r-1")
          .addInputs(
              ModelInferRequest.InferInputTensor.newBuilder()
                  .setName("x")
                  .setDatatype("FP32")
                  .addShape(1))
          .addRawInputContents(ByteString.copyFrom(new byte[4]))
          .build()
          .toByteArray();
  static final int MAX_IN_FLIGHT_BYTES = 10_000;
  static final EngineRequest CHAT =
      new EngineRequest("POST", "/v1/chat/completions", Map.of(), new byte[100]);
  static final Duration STREAM_IDLE = Duration.ofMinutes(10);
  static final Digest MODEL = Digest.sha256(new byte[] {7});

  final List<Run> runs = new ArrayList<>();
  final List<Forwarded> sent = new ArrayList<>();
  final List<Streamed> streamed = new ArrayList<>();

  /** The number of requests that the executor takes in one call. */
  int mostRows = 1;

  /** The peers reported to gossip as unreachable. */
  final List<NodeId> doubted = new ArrayList<>();

  /** The peers that received a load probe. */
  final List<NodeId> asked = new ArrayList<>();

  /** The router name of each probe. */
  final List<String> askedFor = new ArrayList<>();

  final List<Forwarder.LoadAnswer> answers = new ArrayList<>();

  /** Watches the next stream; null for none. */
  @Nullable Continuation continuation;

  /** The engines beside this node. */
  final FakeEngines engines = new FakeEngines();

  /** The loads that were begun here: the test ends them. */
  final List<CompletableFuture<ReadyModel>> loads = new ArrayList<>();

  /** Policy's decision on each request: all pass unless a test says otherwise. */
  ModelAccess access = (tenant, names) -> {};

  final PlainRouting routing = new PlainRouting();
  final ClusterViewBuilder view;
  final Serving serving;
  final ReadyModels models = new Held();
  final VirtualTimers timers = new VirtualTimers();
  private final SortedMap<NodeId, Member> members = new TreeMap<>();
  private final List<Residency> here = new ArrayList<>();
  private long changes = 1;

  /** The trace context of subsequent requests. */
  @Nullable TraceContext caller;

  /** The manifest of every model, which decides whether its requests are shared. */
  CompletableFuture<Manifest> manifest =
      CompletableFuture.failedFuture(new UnsupportedOperationException());

  ServingFixture() {
    this(null);
  }

  ServingFixture(@Nullable Tracing tracing) {
    this(tracing, MAX_IN_FLIGHT_BYTES);
  }

  ServingFixture(@Nullable Tracing tracing, int maxInFlightBytes) {
    this(tracing, maxInFlightBytes, null);
  }

  /** Creates a fixture that uses another routing than {@link #routing}, unless that is null. */
  ServingFixture(@Nullable Tracing tracing, int maxInFlightBytes, @Nullable Routing other) {
    members.put(SELF, member(SELF, "self", Member.Status.ALIVE, List.of()));
    serving =
        new Serving(
            new Serving.Dependencies(
                SELF,
                this::membership,
                new MissingModels(
                    this::membership,
                    new AbsentHolders(new Sightings(this::membership, node -> true, () -> 0)),
                    FarMembers.none()),
                (name, version) -> manifest,
                (large, task) -> task.run(),
                models,
                new FakeExecutor(),
                new Wires(),
                doubted::add,
                engines,
                STREAM_IDLE,
                () -> Bytes.EMPTY,
                tracing),
            (tenant, names) -> access.requireModel(tenant, names),
            other == null ? routing : other,
            new AdmissionDriver(new AdmissionConfig(8, 8, 64), timers::now),
            new InFlightBytes(maxInFlightBytes, timers::now),
            new NodeRuntime(timers::now, InstantSource.system(), () -> new Random(1)));
    view = serving.view();
  }

  MembershipView membership() {
    return new MembershipView(SELF, changes, members);
  }

  long now() {
    return timers.now();
  }

  void holdsHere(long version) {
    here.add(residency(version, Residency.State.READY));
    passTime(Duration.ofMillis(10));
  }

  void storesHere(long version) {
    here.add(residency(version, Residency.State.STORED));
    passTime(Duration.ofMillis(10));
  }

  /** A model is evicted, and the view that routing uses still has it as loaded. */
  void evictsUnseen() {
    view.current(now());
    here.replaceAll(held -> held.in(Residency.State.EVICTED));
  }

  /** Marks the stored models as loaded and completes the latest load. */
  void endsLoad() {
    here.replaceAll(held -> residency(held.version(), Residency.State.READY));
    passTime(Duration.ofMillis(10));
    loads.get(loads.size() - 1).complete(models.ready("digits", 0).orElseThrow());
  }

  void holds(NodeId peer, Member.Status status, long version) {
    holds(peer, status, residency(version, Residency.State.READY));
  }

  /** A peer has an engine that serves the model. */
  void attaches(NodeId peer) {
    holds(
        peer,
        Member.Status.ALIVE,
        new Residency("digits", 1, "656e67696e650000" + "0".repeat(48), Residency.State.READY));
    serving.tick();
  }

  void stores(NodeId peer, long version) {
    holds(peer, Member.Status.ALIVE, residency(version, Residency.State.STORED));
  }

  void holds(NodeId peer, Member.Status status, Residency held) {
    members.put(peer, member(peer, peer.equals(A) ? "a" : "b", status, List.of(held)));
    changes++;
    passTime(Duration.ofMillis(10));
  }

  /** Lets the event loop shed all requests, because of this delay. */
  void lag(Duration behind) {
    timers.lagNanos = behind.toNanos();
  }

  /** Records a peer's report for a request sent at {@code sentNanos}. */
  void reports(NodeId peer, long sentNanos, HopReport report) {
    serving
        .context()
        .domains()
        .of("")
        .peers()
        .onReport(
            timers.now(),
            peer,
            "digits",
            timers.now() - sentNanos - report.elapsedNanos(),
            MESSAGE.length,
            new Load(
                report.inFlight(), report.limit(), report.queueNanos(), report.serviceNanos()));
  }

  /** Marks a peer as unreachable by gossip probes. */
  void losesSightOf(NodeId peer) {
    Member seen = members.get(peer);
    if (seen == null) {
      throw new AssertionError("no member");
    }
    members.put(
        peer,
        new Member(
            peer,
            seen.status(),
            seen.incarnation(),
            seen.state(),
            seen.rttNanos(),
            Reachability.NONE,
            null));
    changes++;
    passTime(Duration.ofMillis(10));
  }

  Client request(List<NodeId> visited) {
    return request(visited, Duration.ofSeconds(30));
  }

  Client request(List<NodeId> visited, Duration budget) {
    return request(visited, budget, MESSAGE);
  }

  Client request(List<NodeId> visited, Duration budget, byte[] message) {
    for (NodeId node : visited) {
      members.putIfAbsent(node, member(node, "a", Member.Status.ALIVE, List.of()));
      changes++;
    }
    return request(
        Request.entering("digits", 0, message.length)
            .withPath(new Request.Path(visited, 4, null))
            .withClient(new Request.Client("acme", "eu", "")),
        budget,
        message);
  }

  Client request(Request request) {
    return request(request, Duration.ofSeconds(30), MESSAGE);
  }

  /** Sends a request that no client waits for. */
  Client uncounted(Request request) {
    Client client = new Client();
    long deadline = timers.now() + Duration.ofSeconds(30).toNanos();
    client.running =
        serving.serveUncounted(
            new InboundRequest(
                new InboundRequest.ForModel(MESSAGE), request, deadline, timers, null),
            client);
    return client;
  }

  private Client request(Request request, Duration budget, byte[] message) {
    Client client = new Client();
    client.running =
        serving.serve(
            new InboundRequest(
                new InboundRequest.ForModel(message),
                request,
                timers.now() + budget.toNanos(),
                timers,
                caller),
            client);
    return client;
  }

  /** A streamed request without a deadline that a client sends here. */
  StreamClient stream() {
    return stream(List.of(), Long.MAX_VALUE);
  }

  StreamClient stream(List<NodeId> visited, long deadlineNanos) {
    return stream(visited, deadlineNanos, Prompt.NONE);
  }

  StreamClient stream(List<NodeId> visited, long deadlineNanos, Prompt prompt) {
    Request request =
        Request.entering("digits", 0, CHAT.body().length)
            .withPath(new Request.Path(visited, 4, null))
            .withClient(new Request.Client("acme", "eu", ""));
    StreamClient client = new StreamClient();
    client.call =
        serving.serve(
            new InboundRequest(
                new InboundRequest.ForEngine(CHAT, prompt, continuation),
                request,
                deadlineNanos,
                timers,
                caller),
            client);
    return client;
  }

  void passTime(Duration time) {
    timers.advance(time.toNanos());
  }

  int pendingTimers() {
    return timers.pending();
  }

  /** A request of about that many bytes. */
  static byte[] padded(int bytes) throws InvalidProtocolBufferException {
    return ModelInferRequest.parseFrom(MESSAGE).toBuilder()
        .setRawInputContents(0, ByteString.copyFrom(new byte[bytes]))
        .build()
        .toByteArray();
  }

  static InputStream answerFrom(String name) {
    return RawMessages.stream(
        ModelInferResponse.newBuilder().setModelName(name).build().toByteArray());
  }

  private final class Wires implements Forwarder {
    @Override
    public Executor.Cancellable forward(
        NodeId to,
        HopMetadata hop,
        byte[] message,
        @Nullable TraceContext trace,
        Forwarder.Result result) {
      Forwarded attempt = new Forwarded(to, hop, message, trace, result, new AtomicBoolean());
      sent.add(attempt);
      return () -> attempt.cancelled().set(true);
    }

    @Override
    public StreamHandle stream(
        NodeId to,
        HopMetadata hop,
        EngineRequest request,
        @Nullable TraceContext trace,
        Forwarder.StreamResult result) {
      Streamed attempt = new Streamed(to, hop, request, result);
      streamed.add(attempt);
      return attempt;
    }

    @Override
    public void probeLoad(NodeId peer, String model, String router, LoadAnswer answer) {
      asked.add(peer);
      askedFor.add(router);
      answers.add(answer);
    }
  }

  private static Residency residency(long version, Residency.State state) {
    return new Residency("digits", version, MODEL.toString(), state);
  }

  private static Member member(
      NodeId id, String name, Member.Status status, List<Residency> models) {
    SortedMap<String, String> labels = new TreeMap<>();
    labels.put("name", name);
    Endpoint address = new Endpoint("127.0.0.1", 1);
    return new Member(id, status, 1, new NodeState(address, address, labels, models), 1_000);
  }

  @SuppressWarnings("ArrayRecordComponent") // Looked at, never compared.
  record Forwarded(
      NodeId to,
      HopMetadata hop,
      byte[] message,
      @Nullable TraceContext trace,
      Forwarder.Result result,
      AtomicBoolean cancelled) {}

  /** A streamed request that was sent to a peer. */
  static final class Streamed extends RecordedCall {
    final NodeId to;
    final HopMetadata hop;
    final EngineRequest request;
    final Forwarder.StreamResult result;

    private Streamed(
        NodeId to, HopMetadata hop, EngineRequest request, Forwarder.StreamResult result) {
      this.to = to;
      this.hop = hop;
      this.request = request;
      this.result = result;
    }
  }

  static final class Client implements ResponseListener.Unary {
    private Executor.@Nullable Cancellable running;
    private @Nullable InputStream response;
    private @Nullable ServingError error;
    private int ends;
    RequestTiming timing = RequestTiming.ZERO;

    @Override
    public void onResponse(Response answer) {
      response = answer.body();
      timing = answer.timing();
      ends++;
    }

    @Override
    public void onFailed(ServingError failure) {
      error = failure;
      ends++;
    }

    boolean ended() {
      return ends > 0;
    }

    int ends() {
      return ends;
    }

    void goesAway() {
      if (running == null) {
        throw new AssertionError("not started");
      }
      running.cancel();
    }

    ModelInferResponse response() throws Exception {
      if (response == null) {
        throw new AssertionError("no response, but " + error);
      }
      return ModelInferResponse.parseFrom(response);
    }

    ServingError error() {
      if (error == null) {
        throw new AssertionError("no error");
      }
      return error;
    }
  }

  /** A run on the fake executor. */
  static final class Run {
    private final Executor.Responses responses;
    private boolean cancelled;

    Run(Executor.Responses responses) {
      this.responses = responses;
    }

    void start() {
      responses.onStarted();
    }

    void answer() {
      start();
      finish();
    }

    void finish(Executor.Times times) {
      responses.onTimed(times);
      finish();
    }

    void finish() {
      responses.onResponse(
          List.of(new Tensor("y", Datatype.FP32, List.of(1L), ByteBuffer.allocate(4))));
      responses.onCompleted();
    }

    void fail(InferenceException failure) {
      responses.onFailed(failure);
    }

    boolean cancelled() {
      return cancelled;
    }
  }

  private final class FakeExecutor implements Executor {
    @Override
    public CompletionStage<Void> load(Digest id, Manifest manifest, Path directory, Device device) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletionStage<Void> unload(Digest id) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public Optional<Batch> batch(Inference request) {
      return Optional.of(new Batch(request.model(), 1, mostRows));
    }

    @Override
    public Cancellable infer(Inference request, Responses responses) {
      Run run = new Run(responses);
      runs.add(run);
      return () -> run.cancelled = true;
    }

    @Override
    public void close() {}
  }

  private final class Held implements ReadyModels {
    @Override
    public Optional<ReadyModel> ready(String name, long version) {
      TensorSpec x = TensorSpec.parse("x:FP32[-1]");
      TensorSpec y = TensorSpec.parse("y:FP32[-1]");
      return here.stream()
          .filter(held -> held.state() == Residency.State.READY && held.model().equals(name))
          .filter(held -> version == 0 || held.version() == version)
          .findFirst()
          .map(held ->
              new Manifest(
                  name, held.version(), "echo", List.of(), List.of(x), List.of(y), new TreeMap<>()))
          .map(manifest -> new ReadyModel(MODEL, manifest));
    }

    @Override
    public CompletableFuture<ReadyModel> loadStored(String name, long version) {
      CompletableFuture<ReadyModel> load = new CompletableFuture<>();
      loads.add(load);
      return load;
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
      return here;
    }
  }
}
