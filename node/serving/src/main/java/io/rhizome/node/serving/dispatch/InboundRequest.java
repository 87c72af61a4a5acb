// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.models.names.TrialRequest;
import io.rhizome.node.serving.dispatch.tensors.TensorMessage;
import io.rhizome.node.serving.engine.Continuation;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.RequestStats;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.prompts.Prompt;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A request from a client, a job or a peer, as {@link Serving} takes it.
 *
 * @param request the attributes used for routing
 * @param deadlineNanos the deadline for the whole response, on the node's monotonic clock; {@link
 *     Long#MAX_VALUE} for none
 * @param timers the timers of the request's connection
 * @param trace the caller's trace context; null if there is none or tracing is off
 * @param trial receives the outcome if a rollout measures the request
 * @param isOneOfSeveral true if its sender may ask other models too, and itself counts a failure
 * @param maxWaitNanos see {@link io.rhizome.scheduler.DispatchConfig#maxWaitNanos}
 */
public record InboundRequest(
    Content content,
    Request request,
    long deadlineNanos,
    Timers timers,
    @Nullable TraceContext trace,
    TrialRequest trial,
    RequestStats stats,
    boolean isOneOfSeveral,
    long maxWaitNanos) {
  /** What a request asks, in the protocol of its model. */
  public sealed interface Content {}

  /**
   * Tensors for a model in a node. The response comes whole.
   *
   * @param frame the content of the only input, if the message lacks it
   */
  public record ForModel(TensorMessage message, @Nullable AttachedFrame frame) implements Content {
    public ForModel(byte[] encoded) {
      this(TensorMessage.of(encoded), null);
    }
  }

  /**
   * An HTTP request for an engine. The response is streamed.
   *
   * @param prompt the hashes of the prompt, as the entry node computed them
   * @param continuation lets another engine go on if the response breaks off; null for none
   */
  public record ForEngine(EngineRequest message, Prompt prompt, @Nullable Continuation continuation)
      implements Content {
    public ForEngine(EngineRequest message) {
      this(message, Prompt.NONE, null);
    }
  }

  /** Creates a request that has only one model. */
  public InboundRequest(
      Content content,
      Request request,
      long deadlineNanos,
      Timers timers,
      @Nullable TraceContext trace,
      TrialRequest trial,
      RequestStats stats) {
    this(content, request, deadlineNanos, timers, trace, trial, stats, false, Long.MAX_VALUE);
  }

  /** Creates a request that no rollout measures, and that is in no tenant's accounts here. */
  public InboundRequest(
      Content content,
      Request request,
      long deadlineNanos,
      Timers timers,
      @Nullable TraceContext trace) {
    this(content, request, deadlineNanos, timers, trace, TrialRequest.NONE, new RequestStats(0));
  }

  /** Returns the content of a request that is known to be for a model in a node. */
  public ForModel forModel() {
    return (ForModel) content;
  }

  /** Returns the content of a request that is known to be for an engine. */
  public ForEngine forEngine() {
    return (ForEngine) content;
  }

  /**
   * Returns this request for one model of a name with a fallback. An engine's node learns the wait
   * too.
   */
  public InboundRequest asOneOfSeveral(long waitNanos) {
    InboundRequest marked =
        new InboundRequest(
            content, request, deadlineNanos, timers, trace, trial, stats, true, waitNanos);
    return content instanceof ForEngine engine && waitNanos != Long.MAX_VALUE
        ? marked.with(engine.message().withMaxWait(waitNanos))
        : marked;
  }

  InboundRequest with(Request routed, long limitedNanos) {
    return new InboundRequest(
        content, routed, limitedNanos, timers, trace, trial, stats, isOneOfSeveral, maxWaitNanos);
  }

  InboundRequest with(EngineRequest edited) {
    return with(new ForEngine(edited, forEngine().prompt(), forEngine().continuation()));
  }

  private InboundRequest with(Content other) {
    return new InboundRequest(
        other, request, deadlineNanos, timers, trace, trial, stats, isOneOfSeveral, maxWaitNanos);
  }

  /** Encodes the frame on another thread, and then begins an attempt with the whole message. */
  Cancellable withJpeg(
      Function<InboundRequest, Cancellable> attempt, Consumer<ServingError> onFailure) {
    DeferredCall call = new DeferredCall();
    var _ =
        Objects.requireNonNull(forModel().frame())
            .embedIn(forModel().message().bytes())
            .whenComplete((whole, failure) -> {
              if (failure == null) {
                call.set(attempt.apply(with(new ForModel(whole)))::cancel);
              } else {
                onFailure.accept(AttachedFrame.errorOf(failure));
              }
            });
    return call;
  }
}
