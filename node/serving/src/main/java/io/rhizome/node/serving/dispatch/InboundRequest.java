// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.models.names.TrialRequest;
import io.rhizome.node.serving.engine.DeferredCall;
import io.rhizome.scheduler.Request;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A unary request from a client, a job or a peer.
 *
 * @param message the encoded {@code ModelInferRequest}; must not be modified
 * @param request the attributes used for routing
 * @param deadlineNanos the deadline, on the {@link System#nanoTime()} scale
 * @param timers the timers of the request's connection
 * @param caller the caller's trace context; null if there is none or tracing is off
 * @param trial receives the outcome if a rollout measures the request
 * @param frame the content of the only input, if the message lacks it
 */
@SuppressWarnings("ArrayRecordComponent") // Passed along once; never compared or hashed.
public record InboundRequest(
    byte[] message,
    Request request,
    long deadlineNanos,
    Timers timers,
    @Nullable TraceContext caller,
    TrialRequest trial,
    @Nullable AttachedFrame frame) {
  /** Creates a request that no rollout measures. */
  public InboundRequest(
      byte[] message,
      Request request,
      long deadlineNanos,
      Timers timers,
      @Nullable TraceContext caller) {
    this(message, request, deadlineNanos, timers, caller, TrialRequest.NONE, null);
  }

  /** Encodes the frame on another thread, and then begins an attempt with the whole message. */
  Cancellable withJpeg(
      Function<InboundRequest, Cancellable> attempt, Consumer<ServingError> onFailure) {
    DeferredCall call = new DeferredCall();
    var unused =
        Objects.requireNonNull(frame)
            .embedIn(message)
            .whenComplete(
                (whole, failure) -> {
                  if (failure == null) {
                    call.set(
                        attempt.apply(
                            new InboundRequest(
                                whole, request, deadlineNanos, timers, caller, trial, null)));
                  } else {
                    onFailure.accept(AttachedFrame.errorOf(failure));
                  }
                });
    return call::cancel;
  }
}
