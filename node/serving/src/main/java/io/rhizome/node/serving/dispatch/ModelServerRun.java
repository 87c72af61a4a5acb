// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.ModelServer;
import io.rhizome.node.models.store.ModelUse;
import io.rhizome.node.models.store.ReadyModel;
import io.rhizome.node.serving.engine.AttachedEngines;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.engine.UnloadRequest;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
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
  private final InboundRequest inbound;
  private final Requester requester;
  private final String model;
  private final Step.RunHere step;
  private final Executor context;
  private final Listener listener;
  private final DeferredCall call = new DeferredCall();
  private boolean cancelled;

  /** The attempt that gets the response. */
  interface Listener extends ResponseListener {
    /** The request goes to the server of a version. {@code release} must run when it has ended. */
    void onSent(long version, Runnable release);
  }

  ModelServerRun(
      ServingContext node,
      InboundRequest inbound,
      Requester requester,
      Step.RunHere step,
      Executor context,
      Listener listener) {
    this.node = node;
    this.inbound = inbound;
    this.model = inbound.request().model();
    this.requester = requester;
    this.step = step;
    this.context = context;
    this.listener = listener;
  }

  void begin() {
    if (cancelled) {
      return;
    }
    if (UnloadRequest.matches(inbound.forEngine().message())) {
      String why =
          "field 'keep_alive' is 0, which unloads only Ollama's models; use `rhizome model unload`";
      listener.onFailed(new ServingError(ErrorCode.UNSUITABLE, why));
      return;
    }
    Optional<ReadyModel> ready = node.models().ready(model, step.version());
    // A model that is not loaded yet may be placed on the GPU.
    if (node.engines().yieldsGpu()
        && !inbound.forEngine().message().insists()
        && ready.map(loaded -> node.executor().device(loaded.id()).isGpu()).orElse(true)) {
      listener.onFailed(ServingError.engineDeclined("this node", model, AttachedEngines.GPU_BUSY));
    } else if (ready.isPresent()
        && node.models().use(ready.get().id()).begin(node.clock().getAsLong())) {
      send(ready.get());
    } else if (step.cold() || node.models().isServed(model, step.version())) {
      node.coldLoads().await(model, step.version(), inbound.deadlineNanos(), this);
    } else {
      listener.onFailed(new ServingError(ErrorCode.UNAVAILABLE, "just unloaded"));
    }
  }

  private void send(ReadyModel ready) {
    long version = ready.manifest().version();
    ModelUse use = node.models().use(ready.id());
    try {
      ModelServer server = node.executor().server(ready.id());
      ModelServer.Instance instance = server.acquire();
      listener.onSent(
          version,
          () -> {
            server.release();
            use.end();
          });
      EngineRequest message = inbound.forEngine().message();
      call.set(
          node.engines()
              .callServer(model, ready.id(), server, instance, message, requester, listener));
    } catch (InferenceException e) {
      listener.onSent(version, use::end);
      listener.onFailed(
          new ServingError(ErrorCode.UNAVAILABLE, String.valueOf(e.getMessage()), RETRY_NANOS));
    }
  }

  @Override
  public void loaded() {
    context.execute(this::begin);
  }

  @Override
  public void failed(ServingError error) {
    ErrorCode code =
        error.code() == ErrorCode.OVERLOADED ? ErrorCode.OVERLOADED : ErrorCode.UNAVAILABLE;
    listener.onFailed(new ServingError(code, error.message(), error.retryNanos()));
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
