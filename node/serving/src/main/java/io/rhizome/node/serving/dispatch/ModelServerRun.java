// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.ModelServer;
import io.rhizome.node.models.store.ModelUse;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.serving.dispatch.stats.ModelCounters;
import io.rhizome.node.serving.engine.AttachedEngines;
import io.rhizome.node.serving.engine.DeferredCall;
import io.rhizome.node.serving.engine.EngineFailure;
import io.rhizome.node.serving.engine.EngineFailure.Kind;
import io.rhizome.node.serving.engine.EngineListener;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.engine.StreamHandle;
import io.rhizome.node.serving.engine.UnloadRequest;
import io.rhizome.scheduler.Step;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * A local attempt at a stored model that a {@link ModelServer} answers. Loads the model if
 * necessary, and keeps it from eviction until the answer ends.
 *
 * <p>All state is confined to the synchronization context of the {@link StreamExecution}.
 */
final class ModelServerRun implements StreamHandle, ColdLoads.Waiter {
  private static final long RETRY_NANOS = 1_000_000_000L;

  private final ServingContext node;
  private final InboundStream inbound;
  private final Requester requester;
  private final String model;
  private final Step.RunHere step;
  private final Executor context;
  private final EngineListener reply;
  private final DeferredCall call = new DeferredCall();
  private boolean cancelled;

  /** The version whose server got the request; 0 until then. */
  private long version;

  ModelServerRun(
      ServingContext node,
      InboundStream inbound,
      Requester requester,
      Step.RunHere step,
      Executor context,
      EngineListener reply) {
    this.node = node;
    this.inbound = inbound;
    this.model = inbound.request().model();
    this.requester = requester;
    this.step = step;
    this.context = context;
    this.reply = reply;
  }

  void begin() {
    if (cancelled) {
      return;
    }
    if (UnloadRequest.matches(inbound.message())) {
      String why =
          "field 'keep_alive' is 0, which unloads only Ollama's models; use `rhizome model unload`";
      reply.onFailed(new EngineFailure(Kind.UNSUITABLE, why, 0));
      return;
    }
    Optional<ReadyModel> ready = node.models().ready(model, step.version());
    // A model that is not loaded yet may be placed on the GPU.
    if (node.engines().yieldsGpu()
        && !inbound.message().insists()
        && ready.map(loaded -> node.executor().device(loaded.id()).isGpu()).orElse(true)) {
      reply.onFailed(EngineFailure.declined("this node", model, AttachedEngines.GPU_BUSY));
    } else if (ready.isPresent()
        && node.models().use(ready.get().id()).begin(node.clock().getAsLong())) {
      send(ready.get());
    } else if (step.cold() || node.models().isServed(model, step.version())) {
      node.coldLoads().await(model, step.version(), inbound.deadlineNanos(), this);
    } else {
      reply.onFailed(new EngineFailure(Kind.REFUSED, "just unloaded", 0));
    }
  }

  long version() {
    return version;
  }

  private void send(ReadyModel ready) {
    version = ready.manifest().version();
    ModelUse use = node.models().use(ready.id());
    ModelCounters counters = node.counters().model(model, ready.manifest().version());
    try {
      ModelServer server = node.executor().server(ready.id());
      ModelServer.Instance instance = server.acquire();
      Runnable release =
          () -> {
            server.release();
            use.end();
          };
      call.set(
          node.engines()
              .callServer(
                  model,
                  ready.id(),
                  server,
                  instance,
                  inbound.message(),
                  requester,
                  new CountedReply(reply, counters, node.clock(), release)));
    } catch (InferenceException e) {
      use.end();
      counters.addFailure(ErrorCode.UNAVAILABLE, 0);
      reply.onFailed(new EngineFailure(Kind.REFUSED, String.valueOf(e.getMessage()), RETRY_NANOS));
    }
  }

  @Override
  public void loaded() {
    context.execute(this::begin);
  }

  @Override
  public void failed(ServingError error) {
    Kind kind = error.code() == ErrorCode.OVERLOADED ? Kind.OVERLOADED : Kind.REFUSED;
    reply.onFailed(new EngineFailure(kind, error.message(), error.retryNanos()));
  }

  @Override
  public void request(int chunks) {
    call.request(chunks);
  }

  @Override
  public void cancel() {
    cancelled = true;
    node.coldLoads().removeWaiter(model, step.version(), this);
    call.cancel();
  }
}
