// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.executor.Executor.Responses;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobSource;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.site.ItemRunner.Later;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.mesh.members.Sightings;
import io.rhizome.node.models.AbsentHolders;
import io.rhizome.node.models.ManifestResolver;
import io.rhizome.node.models.MissingModels;
import io.rhizome.node.models.download.ModelSource;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.store.ModelUse;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.models.store.ReadyModels;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.TestPolicy;
import io.rhizome.node.policy.routing.RouteLimits;
import io.rhizome.node.policy.routing.Routing;
import io.rhizome.node.protocol.HopMetadata;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.api.json.BatchLine;
import io.rhizome.node.serving.dispatch.AdmissionDriver;
import io.rhizome.node.serving.dispatch.Forwarder;
import io.rhizome.node.serving.dispatch.PlainRouting;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.dispatch.TraceContext;
import io.rhizome.node.serving.engine.AttachedEngines;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.ingress.Ingress;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.RouteRules;
import io.rhizome.scheduler.Router;
import io.rhizome.scheduler.admission.AdmissionConfig;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Checks the requests that items present to routing. */
class InferenceItemRunnerTest {
  private static final NodeId SELF = NodeId.ofPublicKey(new byte[] {0});

  private final RecordingRouting routing = new RecordingRouting();
  private final List<NodeId> avoided = new ArrayList<>();
  private final TestPolicy policy = new TestPolicy(0);
  @AutoClose private final EventLoops loops = NodeRuntime.system().eventLoops(1);
  private final Access access = Access.watching(policy.store(), "", () -> 0, () -> 0);
  private final Serving serving = serving(routing);
  private final InferenceItemRunner items =
      new InferenceItemRunner(
          ingress(),
          serving.inFlightBytes(),
          (spec, request) -> new TreeSet<>(avoided),
          "here",
          TimeUnit.SECONDS.toNanos(30),
          1_000_000);

  private Ingress ingress() {
    policy.put("Tenant", "acme", "{}");
    EmptyNode nothing = new EmptyNode();
    ServedModels served =
        new ServedModels(
            nothing,
            new ManifestResolver(
                nothing,
                nothing,
                (signer, id, signature) -> true,
                InferenceItemRunnerTest::alone,
                serving.missing()),
            ModelNames.watching(policy.store(), model -> Holders.NONE),
            InferenceItemRunnerTest::alone,
            serving.counters(),
            "1");
    return new Ingress(
        new Ingress.Dependencies(
            access, serving, served, new ParserThreads(loops, Runnable::run), 1, 1, 1_000_000));
  }

  private static Serving serving(Routing routing) {
    EmptyNode nothing = new EmptyNode();
    return new Serving(
        new Serving.Dependencies(
            SELF,
            InferenceItemRunnerTest::alone,
            new MissingModels(
                InferenceItemRunnerTest::alone,
                new AbsentHolders(
                    new Sightings(InferenceItemRunnerTest::alone, node -> true, () -> 0)),
                FarMembers.none()),
            (wanted, version) ->
                CompletableFuture.failedFuture(new UnsupportedOperationException()),
            (large, task) -> task.run(),
            nothing,
            nothing,
            nothing,
            peer -> {},
            AttachedEngines.NONE,
            Duration.ofMinutes(10),
            () -> Bytes.EMPTY,
            null),
        (tenant, names) -> {},
        routing,
        new AdmissionDriver(new AdmissionConfig(8, 8, 64), System::nanoTime),
        new InFlightBytes(1_000_000, System::nanoTime),
        new NodeRuntime(System::nanoTime, InstantSource.system(), () -> new Random(1)));
  }

  private static MembershipView alone() {
    Endpoint address = new Endpoint("127.0.0.1", 1);
    NodeState state = new NodeState(address, address, new TreeMap<>(), List.of());
    TreeMap<NodeId, Member> members = new TreeMap<>();
    members.put(SELF, new Member(SELF, Member.Status.ALIVE, 1, state, 0));
    return new MembershipView(SELF, 1, members);
  }

  private static Job job(String model, String region) {
    JobSpec spec =
        new JobSpec(
            new JobId("a"),
            "acme",
            model,
            4,
            0,
            Duration.ofHours(1),
            new JobSource(region, ""),
            JobPlacement.ANY);
    return new Job(spec, 1, 0);
  }

  private Request request(String region) {
    var _ = items.run(job("digits", region), new byte[0], 0);
    return routing.asked.get(routing.asked.size() - 1);
  }

  @Test
  void anItemIsABatchPriorityRequestWithItsJobsTenantAndOrigin() {
    Request request = request("abroad");

    assertThat(request.client()).isEqualTo(new Request.Client("acme", "abroad", ""));
    assertThat(request.priority()).isEqualTo(Priority.BATCH);
    assertThat(request.model()).isEqualTo("digits");
    assertThat(request.version()).isEqualTo(4);
  }

  @Test
  void anItemWithoutAnOriginUsesTheLocalOrigin() {
    assertThat(request("").client().origin()).isEqualTo("here");
  }

  @Test
  void anItemAvoidsNodesThatItsJobsObjectiveExcludes() {
    NodeId costly = NodeId.ofPublicKey(new byte[] {1});
    avoided.add(costly);

    assertThat(request("").path().tried()).containsExactly(costly);
  }

  @Test
  void batchLinesWaitAtTheirTenantsTokenLimit() {
    policy.put("Tenant", "acme", "{\"tokensPerMinute\":10}");
    BatchLine line = new BatchLine("a", "/v1/completions", "{\"model\":\"chat\"}".getBytes(UTF_8));
    access.countTokens("acme", 12);

    assertThat(items.run(job("chat", ""), line.request().toByteArray(), 0))
        .isCompletedWithValue(
            new Later("tenant 'acme' used up its 10 tokens a minute at this node"));
  }

  /** Records the routed requests. */
  private static final class RecordingRouting implements Routing {
    final List<Request> asked = new ArrayList<>();
    private final PlainRouting plain = new PlainRouting();

    @Override
    public Router router(Request request) {
      asked.add(request);
      return plain.router(request);
    }

    @Override
    public Router engineRouter(Request request) {
      return plain.engineRouter(request);
    }

    @Override
    public List<Router> routers() {
      return plain.routers();
    }

    @Override
    public List<Router> engineRouters() {
      return plain.engineRouters();
    }

    @Override
    public RouteRules rules(Request request) {
      return plain.rules(request);
    }

    @Override
    public RouteLimits limits(Request request) {
      return plain.limits(request);
    }

    @Override
    public Place place(Member member, Member from) {
      return plain.place(member, from);
    }
  }

  /** A node without models or peers. */
  private static final class EmptyNode implements ReadyModels, Executor, Forwarder, ModelSource {
    @Override
    public CompletionStage<SignedManifest> manifest(NodeId holder, Digest id) {
      throw new AssertionError("there are no peers");
    }

    @Override
    public Optional<ReadyModel> ready(String name, long version) {
      return Optional.empty();
    }

    @Override
    public CompletableFuture<ReadyModel> loadStored(String name, long version) {
      throw new AssertionError("nothing is on disk");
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
      return List.of();
    }

    @Override
    public CompletionStage<Void> load(Digest id, Manifest manifest, Path directory, Device device) {
      throw new AssertionError("there are no models");
    }

    @Override
    public CompletionStage<Void> unload(Digest id) {
      throw new AssertionError("there are no models");
    }

    @Override
    public Cancellable infer(Inference request, Responses responses) {
      throw new AssertionError("there are no models");
    }

    @Override
    public Cancellable forward(
        NodeId to, HopMetadata hop, byte[] message, @Nullable TraceContext trace, Result result) {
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
    public void probeLoad(NodeId peer, String model, String router, LoadAnswer answer) {
      throw new AssertionError("there are no peers");
    }

    @Override
    public void close() {}
  }
}
