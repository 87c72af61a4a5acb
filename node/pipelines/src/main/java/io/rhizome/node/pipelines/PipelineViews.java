// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.GetPipelineFrameRequest;
import io.rhizome.mesh.v1.PipelineFrame;
import io.rhizome.mesh.v1.PipelinePeerServiceGrpc;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.resources.BacklogLosses;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.text.Excerpt;
import io.rhizome.v1.ListPipelinesRequest;
import io.rhizome.v1.ListPipelinesResponse;
import io.rhizome.v1.PipelineInfo;
import io.rhizome.v1.TailPipelineRequest;
import io.rhizome.v1.TailPipelineResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Shows the pipelines of the whole mesh at any node, by asking the nodes of their sites. Frames and
 * results reach only nodes at which policy allows the pipeline's inputs; both ends check that.
 * Thread-safe; does not block. Results fail with a {@link StatusRuntimeException}.
 */
final class PipelineViews {
  private static final Duration LIMIT = Duration.ofSeconds(5);

  /** A call gets more time on a thin link, but commands and the console give up after 10 s. */
  private static final Duration LIST_LIMIT = Duration.ofSeconds(8);

  private final NodeId self;
  private final PeerCalls peers;
  private final Executor blocking;
  private final NodeRuntime runtime;
  private final PipelineSites sites;
  private final Supplier<PolicySnapshot> policy;
  private final Supplier<SortedMap<String, LocalPipeline>> pipelines;

  /** The node that last answered for a pipeline, which saves asking its whole site. */
  private final Map<String, NodeId> lastOwners = new ConcurrentHashMap<>();

  PipelineViews(
      NodeId self,
      PipelineSites sites,
      Supplier<SortedMap<String, LocalPipeline>> pipelines,
      PeerCalls peers,
      PolicyStore store,
      NodeRuntime runtime,
      Executor blocking) {
    this.self = self;
    this.peers = peers;
    this.blocking = blocking;
    this.runtime = runtime;
    policy = store::snapshot;
    this.sites = sites;
    this.pipelines = pipelines;
  }

  /** Returns this node's part in the pipelines. */
  ListPipelinesResponse listOwn(ListPipelinesRequest request) {
    return ListPipelinesResponse.newBuilder()
        .addAllPipelines(selected(request).stream().map(LocalPipeline::info).toList())
        .build();
  }

  private List<LocalPipeline> selected(ListPipelinesRequest request) {
    return request.getName().isEmpty()
        ? List.copyOf(pipelines.get().values())
        : List.of(find(request.getName()));
  }

  CompletableFuture<ListPipelinesResponse> list(ListPipelinesRequest request) {
    List<LocalPipeline> selected = selected(request);
    if (selected.isEmpty()) {
      return CompletableFuture.completedFuture(listUnstarted(policy.get()));
    }
    List<CompletableFuture<ListPipelinesResponse>> parts =
        selected.stream()
            .filter(pipeline -> pipeline.spec.source() != null)
            .flatMap(pipeline -> sites.candidates(pipeline.spec).stream())
            .distinct()
            .map(node -> partOf(node, request, selected))
            .toList();
    return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> {
          Map<String, List<PipelineInfo>> byName =
              parts.stream()
                  .flatMap(part -> part.join().getPipelinesList().stream())
                  .collect(Collectors.groupingBy(PipelineInfo::getName));
          ListPipelinesResponse.Builder all = ListPipelinesResponse.newBuilder();
          selected.forEach(
              one -> all.addPipelines(merge(one, byName.getOrDefault(one.spec.name(), List.of()))));
          return all.build();
        });
  }

  /** Lists the pipelines of policy, for a node that has not set up any yet. */
  static ListPipelinesResponse listUnstarted(PolicySnapshot policy) {
    ListPipelinesResponse.Builder all = ListPipelinesResponse.newBuilder();
    policy.list(Kind.PIPELINE.text()).values().stream()
        .flatMap(stored -> BacklogLosses.parse(stored.key().name(), stored.body()).stream())
        .forEach(spec ->
            all.addPipelinesBuilder()
                .setName(spec.name())
                .setSite(spec.site())
                .setState("unowned")
                .addFaults("this node is still starting its pipelines; ask again"));
    return all.build();
  }

  /** Asks a node for its part. A late node shows as a fault of each pipeline that it may run. */
  private CompletableFuture<ListPipelinesResponse> partOf(
      NodeId node, ListPipelinesRequest request, List<LocalPipeline> selected) {
    CompletableFuture<ListPipelinesResponse> part =
        ask(
            node,
            PipelinePeerServiceGrpc.getListMethod(),
            request,
            () -> CompletableFuture.completedFuture(listOwn(request)));
    return runtime
        .orTimeout(PeerCalls.convert(part, answer -> answer, failure -> failure), LIST_LIMIT)
        .exceptionally(failure ->
            isLate(failure)
                ? silenceOf(node, selected)
                : ListPipelinesResponse.getDefaultInstance());
  }

  private static boolean isLate(Throwable failure) {
    return failure instanceof TimeoutException
        || Status.fromThrowable(failure).getCode() == Status.Code.DEADLINE_EXCEEDED;
  }

  private ListPipelinesResponse silenceOf(NodeId node, List<LocalPipeline> selected) {
    ListPipelinesResponse.Builder part = ListPipelinesResponse.newBuilder();
    for (LocalPipeline pipeline : selected) {
      if (pipeline.spec.source() != null && sites.candidates(pipeline.spec).contains(node)) {
        part.addPipelinesBuilder()
            .setName(pipeline.spec.name())
            .addFaults(
                "node "
                    + node.shortName()
                    + " does not answer in time, and may run it; ask again, or ask that node");
      }
    }
    return part.build();
  }

  private PipelineInfo.Builder merge(LocalPipeline pipeline, List<PipelineInfo> parts) {
    PipelineSpec spec = pipeline.spec;
    PipelineSpec.Origin source = spec.source();
    if (source == null) {
      return pipeline.info().toBuilder().setState("callable");
    }
    PipelineInfo.Builder merged =
        parts.stream()
            .filter(part -> !part.getOwner().isEmpty())
            .findFirst()
            .map(PipelineInfo::toBuilder)
            .orElse(PipelineInfo.newBuilder().setName(spec.name()).setState("unowned"));
    for (PipelineInfo part : parts) {
      if (part.getOwner().isEmpty()) {
        merged.addAllFaults(part.getFaultsList());
        merged.setQueuedMessages(merged.getQueuedMessages() + part.getQueuedMessages());
        part.getSinksList().stream()
            .filter(sink -> sink.getQueued() > 0 || !sink.getFault().isEmpty())
            .forEach(merged::addSinks);
      }
    }
    if (sites.candidates(spec).isEmpty()) {
      merged.addFaults(
          spec.site().isEmpty()
              ? "no node without a site can run it; set spec.site"
              : "this node reaches no node of site '" + spec.site() + "' that may run it");
    }
    return merged.setSite(spec.site()).setSource(source.address());
  }

  CompletableFuture<TailPipelineResponse> tail(TailPipelineRequest request) {
    return askOwner(
        request.getName(),
        PipelinePeerServiceGrpc.getTailMethod(),
        request,
        () -> CompletableFuture.completedFuture(tailOwn(request, self)));
  }

  TailPipelineResponse tailOwn(TailPipelineRequest request, NodeId reader) {
    return recent(request.getName(), reader).after(request.getCursor());
  }

  /** Returns a frame. A viewer gets it only if the pipeline allows that. */
  CompletableFuture<PipelineFrame> frame(GetPipelineFrameRequest request, boolean forViewer) {
    String name = request.getName();
    if (forViewer && !find(name).spec.viewers()) {
      throw Status.PERMISSION_DENIED
          .withDescription(
              "only operators see the frames of pipeline '"
                  + name
                  + "'; its spec.viewers would let viewers see them")
          .asRuntimeException();
    }
    return askOwner(
        name, PipelinePeerServiceGrpc.getGetFrameMethod(), request, () -> frameOwn(request, self));
  }

  CompletableFuture<PipelineFrame> frameOwn(GetPipelineFrameRequest request, NodeId reader) {
    RecentResults recent = recent(request.getName(), reader);
    return CompletableFuture.supplyAsync(() -> recent.frames().read(request.getNumber()), blocking);
  }

  private RecentResults recent(String name, NodeId reader) {
    LocalPipeline pipeline = find(name);
    RecentResults recent = pipeline.recent().orElseThrow(Status.NOT_FOUND::asRuntimeException);
    if (!reader.equals(self)) {
      requireAllowedAt(pipeline.spec, reader);
    }
    return recent;
  }

  /** Throws unless policy allows a pipeline's data at a node. */
  void requireAllowedAt(PipelineSpec spec, NodeId node) {
    Optional<String> denialReason = sites.checkDataLocation(spec, pipelines.get(), node);
    if (denialReason.isPresent()) {
      throw Status.PERMISSION_DENIED
          .withDescription(
              "the data of pipeline '%s' may not come to this node: %s; ask a node of its site"
                  .formatted(spec.name(), denialReason.get()))
          .asRuntimeException();
    }
  }

  /** Asks the last known owner, and then the other candidates at once. */
  private <Q, R> CompletableFuture<R> askOwner(
      String name, MethodDescriptor<Q, R> method, Q request, Supplier<CompletableFuture<R>> own) {
    LocalPipeline pipeline = find(name);
    if (pipeline.spec.source() == null) {
      throw Status.INVALID_ARGUMENT
          .withDescription("pipeline '" + name + "' has no source; its results go to its callers")
          .asRuntimeException();
    }
    if (pipeline.recent().isPresent()) {
      return ask(self, method, request, own);
    }
    requireAllowedAt(pipeline.spec, self);
    lastOwners.keySet().retainAll(pipelines.get().keySet());
    List<NodeId> candidates = sites.candidates(pipeline.spec);
    NodeId last = lastOwners.get(name);
    Function<NodeId, CompletableFuture<R>> call = node -> ask(node, method, request, own);
    return last == null || !candidates.contains(last)
        ? firstAnswer(name, candidates, call)
        : call.apply(last).exceptionallyCompose(moved -> firstAnswer(name, candidates, call));
  }

  private <R> CompletableFuture<R> firstAnswer(
      String name, List<NodeId> nodes, Function<NodeId, CompletableFuture<R>> call) {
    CompletableFuture<R> first = new CompletableFuture<>();
    CompletableFuture<?>[] calls =
        nodes.stream()
            .map(node ->
                call.apply(node)
                    .whenComplete((answer, failure) -> {
                      if (failure == null) {
                        lastOwners.put(name, node);
                        first.complete(answer);
                      } else if (Status.fromThrowable(failure).getCode()
                          == Status.Code.PERMISSION_DENIED) {
                        first.completeExceptionally(failure);
                      }
                    }))
            .toArray(CompletableFuture<?>[]::new);
    Status none =
        Status.UNAVAILABLE.withDescription(
            "no node that answers runs pipeline '" + name + "' now; see `rhizome pipeline status`");
    var _ =
        CompletableFuture.allOf(calls)
            .whenComplete(
                (done, failure) -> first.completeExceptionally(none.asRuntimeException()));
    return first;
  }

  private <Q, R> CompletableFuture<R> ask(
      NodeId node, MethodDescriptor<Q, R> method, Q request, Supplier<CompletableFuture<R>> own) {
    return node.equals(self)
        ? CompletableFuture.completedFuture(own).thenCompose(Supplier::get)
        : peers.call(node, method, request, PeerCalls.within(LIMIT));
  }

  LocalPipeline find(String name) {
    LocalPipeline pipeline = pipelines.get().get(name);
    if (pipeline == null) {
      throw Status.NOT_FOUND
          .withDescription(
              "there is no pipeline " + Excerpt.of(name) + "; `rhizome pipeline ls` lists them")
          .asRuntimeException();
    }
    return pipeline;
  }
}
