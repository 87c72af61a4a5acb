// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving;

import io.rhizome.node.engines.DeferredCall;
import io.rhizome.node.engines.EngineCall;
import io.rhizome.node.engines.EngineFailure;
import io.rhizome.node.engines.EngineFailure.Kind;
import io.rhizome.node.engines.EngineReply;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.ModelServer;
import io.rhizome.node.models.ModelUse;
import io.rhizome.node.models.ReadyModel;
import io.rhizome.scheduler.Step;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A local attempt at a stored model that a {@link ModelServer} answers. Loads the model if
 * necessary, and keeps it from eviction until the answer ends.
 *
 * <p>All state is confined to the synchronization context of the {@link StreamExecution}.
 */
final class ModelServerRun implements EngineCall, ColdLoads.Waiter {
  private static final long RETRY_NANOS = 1_000_000_000L;
  private static final int FIRST_ERROR_STATUS = 400;

  private final ServingContext node;
  private final InboundStream inbound;
  private final String model;
  private final Step.RunHere step;
  private final Executor context;
  private final EngineReply reply;
  private final DeferredCall call = new DeferredCall();
  private boolean cancelled;

  ModelServerRun(
      ServingContext node,
      InboundStream inbound,
      Step.RunHere step,
      Executor context,
      EngineReply reply) {
    this.node = node;
    this.inbound = inbound;
    this.model = inbound.request().model();
    this.step = step;
    this.context = context;
    this.reply = reply;
  }

  void begin() {
    if (cancelled) {
      return;
    }
    Optional<ReadyModel> ready = node.models().ready(model, step.version());
    if (ready.isPresent() && node.models().use(ready.get().id()).begin(node.clock().getAsLong())) {
      send(ready.get());
    } else if (step.cold() || node.models().isServed(model, step.version())) {
      node.coldLoads().await(model, step.version(), inbound.deadlineNanos(), this);
    } else {
      reply.onFailed(new EngineFailure(Kind.REFUSED, "just unloaded", 0));
    }
  }

  private void send(ReadyModel ready) {
    ModelUse use = node.models().use(ready.id());
    ModelCounters counters = node.counters().model(model, ready.manifest().version());
    try {
      ModelServer server = node.executor().server(ready.id());
      ModelServer.Instance instance = server.acquire();
      call.set(
          node.engines()
              .callServer(
                  model,
                  server,
                  instance,
                  inbound.message(),
                  new CountedReply(server, use, counters)));
    } catch (InferenceException e) {
      use.end();
      Kind kind = e.code() == InferenceException.Code.OVERLOADED ? Kind.OVERLOADED : Kind.REFUSED;
      counters.addFailure(countedAs(kind), 0);
      reply.onFailed(new EngineFailure(kind, String.valueOf(e.getMessage()), RETRY_NANOS));
    }
  }

  private static ErrorCode countedAs(Kind kind) {
    return kind == Kind.BROKEN ? ErrorCode.MODEL_FAILED : StreamExecution.errorCode(kind);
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

  /** Forwards the answer, counts its outcome, and releases the model at its end. */
  private final class CountedReply implements EngineReply {
    private final ModelServer server;
    private final ModelUse use;
    private final ModelCounters counters;
    private final long startNanos = node.clock().getAsLong();
    private boolean rejected;

    CountedReply(ModelServer server, ModelUse use, ModelCounters counters) {
      this.server = server;
      this.use = use;
      this.counters = counters;
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      rejected = status >= FIRST_ERROR_STATUS;
      reply.onHead(status, headers);
    }

    @Override
    public void onChunk(byte[] bytes) {
      reply.onChunk(bytes);
    }

    @Override
    public void onCompleted() {
      finish(rejected ? ErrorCode.INVALID : null);
      reply.onCompleted();
    }

    @Override
    public void onFailed(EngineFailure failure) {
      finish(countedAs(failure.kind()));
      reply.onFailed(failure);
    }

    private void finish(@Nullable ErrorCode error) {
      server.release();
      use.end();
      long nanos = node.clock().getAsLong() - startNanos;
      if (error == null) {
        counters.addSuccess(0, 0, nanos, 0);
      } else {
        counters.addFailure(error, nanos);
      }
    }
  }
}
