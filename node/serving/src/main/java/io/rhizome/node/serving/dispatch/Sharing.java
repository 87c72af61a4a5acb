// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.names.TrialRequest;
import io.rhizome.node.policy.routing.RouteLimits;
import io.rhizome.node.serving.dispatch.share.EmbeddingRows;
import io.rhizome.node.serving.dispatch.share.InferRows;
import io.rhizome.node.serving.dispatch.share.PartCall;
import io.rhizome.node.serving.dispatch.share.Rows;
import io.rhizome.node.serving.dispatch.share.RowsResponse;
import io.rhizome.node.serving.dispatch.share.SharedRun;
import io.rhizome.node.serving.dispatch.tensors.RequestCosts;
import io.rhizome.node.serving.dispatch.tensors.TensorMessage;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.scheduler.ClusterView;
import io.rhizome.scheduler.Cost;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.share.ShareHolders;
import io.rhizome.store.Manifest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Decides whether a client's request is shared among holders, and connects its {@link SharedRun} to
 * {@link Serving}. Thread-safe; does not block.
 */
final class Sharing {
  /** Placement is asked for the copies that would run the waiting rows within this time. */
  private static final double WANTED_WAIT_NANOS = 5e9;

  /** Placement is asked for at most this many times the present capacity at once. */
  private static final double MAX_DEMAND_PER_PART = 4;

  private final Serving serving;
  private final ServingContext node;
  private final BiFunction<String, Long, CompletableFuture<Manifest>> manifests;
  private final BiConsumer<Boolean, Runnable> parsers;

  Sharing(
      Serving serving,
      BiFunction<String, Long, CompletableFuture<Manifest>> manifests,
      BiConsumer<Boolean, Runnable> parsers) {
    this.serving = serving;
    this.node = serving.context().forParts();
    this.manifests = manifests;
    this.parsers = parsers;
  }

  /**
   * Returns the holders that would share a request with independent rows; empty if it runs whole.
   */
  Optional<ShareHolders> findHolders(Request request, RouteLimits limits) {
    // A request of the class batch is in no hurry, and an affinity asks for one holder.
    if (!request.isEntering()
        || !request.repeatable()
        || !limits.mayShare()
        || request.priority() == Priority.BATCH
        || !request.client().affinity().isEmpty()) {
      return Optional.empty();
    }
    ClusterView view = serving.view(request);
    if (!ShareHolders.mayGain(request, view)) {
      return Optional.empty();
    }
    Function<NodeId, Optional<?>> weights =
        holder -> serving.weights(holder, request.model()).filter(Weights::isExact);
    return ShareHolders.of(
        request,
        view,
        serving.route(request, view),
        node.missing().isStored(request.model(), request.version()) ? null : weights);
  }

  /** Starts a request in parts. Returns false if the caller must start it whole. */
  boolean start(RequestExecution execution, RouteLimits limits) {
    InboundRequest whole = execution.inbound();
    if (!whole.request().isEntering()) {
      return false;
    }
    return whole.content() instanceof InboundRequest.ForModel tensors
        ? shareTensors(execution, limits, tensors.message())
        : shareEmbeddings(execution, limits, whole.forEngine().message());
  }

  private boolean shareTensors(RequestExecution execution, RouteLimits limits, TensorMessage all) {
    if (all.countRows() < 2 || !all.hasBytesInput()) {
      return false;
    }
    Optional<ShareHolders> found = findHolders(execution.request(), limits);
    found.ifPresent(holders ->
        new Parts(execution, InboundRequest.ForModel::new)
            .start(
                holders,
                manifests
                    .apply(execution.request().model(), holders.version())
                    .thenApplyAsync(model -> InferRows.read(all.bytes(), model), this::parse)));
    return found.isPresent();
  }

  private boolean shareEmbeddings(
      RequestExecution execution, RouteLimits limits, EngineRequest all) {
    if (!EmbeddingRows.mayBeIn(all)) {
      return false;
    }
    long bytes = all.body().length;
    Optional<ShareHolders> found =
        findHolders(
            execution.request().withSize(bytes, RequestCosts.workOfTexts(bytes, bytes)), limits);
    Function<byte[], InboundRequest.Content> part =
        body ->
            new InboundRequest.ForEngine(
                new EngineRequest(all.method(), all.path(), all.headers(), body));
    found.ifPresent(holders ->
        new Parts(execution, part)
            .start(
                holders,
                CompletableFuture.completedFuture(all)
                    .thenApplyAsync(EmbeddingRows::read, this::parse)));
    return found.isPresent();
  }

  private void parse(Runnable task) {
    parsers.accept(true, task);
  }

  /** The port of one run. */
  private final class Parts implements SharedRun.Port {
    private final RequestExecution execution;
    private final InboundRequest whole;
    private final Function<byte[], InboundRequest.Content> contentOfPart;
    private final Request row;

    Parts(RequestExecution execution, Function<byte[], InboundRequest.Content> contentOfPart) {
      this.execution = execution;
      this.whole = execution.inbound();
      this.contentOfPart = contentOfPart;
      this.row = execution.request().withSize(0, Cost.ROW_WORK);
    }

    void start(ShareHolders holders, CompletableFuture<Optional<Rows>> reading) {
      CompletableFuture<RowsResponse> result = new CompletableFuture<>();
      InFlightBytes.Hold hold = serving.inFlightBytes().hold();
      execution.awaitParts(result, hold);
      var _ =
          reading
              .thenAccept(rows ->
                  rows.ifPresentOrElse(
                      found -> new SharedRun(this, found, holders, hold, result).start(),
                      () -> result.cancel(false)))
              .exceptionally(failure -> {
                result.completeExceptionally(failure);
                return null;
              });
    }

    @Override
    public ClusterView view() {
      return serving.view(row);
    }

    @Override
    public String nameOf(NodeId holder) {
      return node.view().nameOf(holder);
    }

    @Override
    public void send(Request request, byte[] message, long waitingNanos, PartCall call) {
      node.counters()
          .addDemand(
              row, Math.min(MAX_DEMAND_PER_PART, Math.max(1, waitingNanos / WANTED_WAIT_NANOS)));
      InboundRequest part =
          new InboundRequest(
              contentOfPart.apply(message),
              request,
              whole.deadlineNanos(),
              whole.timers(),
              execution.trace(),
              TrialRequest.NONE,
              whole.stats().forPart());
      call.handle().set(serving.serve(part, call, node));
    }

    @Override
    public Cancellable schedule(Runnable task, long delayNanos) {
      return execution.schedule(task, node.clock().getAsLong() + delayNanos)::run;
    }

    @Override
    public void parse(long bytes, Runnable task) {
      parsers.accept(bytes > ParserThreads.SMALL_BYTES, task);
    }
  }
}
