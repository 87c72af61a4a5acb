// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.prompts.Prompt;
import org.jspecify.annotations.Nullable;

/**
 * A request for an engine's model, from a client or a peer. The response is streamed.
 *
 * @param message the request for the engine
 * @param request the attributes used for routing
 * @param deadlineNanos the deadline for the whole response, on the {@link System#nanoTime()} scale;
 *     {@link Long#MAX_VALUE} for none
 * @param timers the timers of the request's connection
 * @param caller the caller's trace context; null if there is none
 * @param prompt the hashes of the prompt, as the entry node computed them
 */
public record InboundStream(
    EngineRequest message,
    Request request,
    long deadlineNanos,
    Timers timers,
    @Nullable TraceContext caller,
    Prompt prompt) {
  /** Creates a request whose prompt is unknown. */
  public InboundStream(
      EngineRequest message,
      Request request,
      long deadlineNanos,
      Timers timers,
      @Nullable TraceContext caller) {
    this(message, request, deadlineNanos, timers, caller, Prompt.NONE);
  }

  /** Returns a copy with the given prompt. */
  public InboundStream withPrompt(Prompt read) {
    return new InboundStream(message, request, deadlineNanos, timers, caller, read);
  }

  InboundStream with(EngineRequest other) {
    return new InboundStream(other, request, deadlineNanos, timers, caller, prompt);
  }
}
