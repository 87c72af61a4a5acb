// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.serving;

import io.rhizome.node.base.runtime.Timers;
import io.rhizome.node.request.serving.names.OtherVersions;
import io.rhizome.scheduler.Request;
import org.jspecify.annotations.Nullable;

/**
 * A unary request from a client, a job or a peer.
 *
 * @param message the encoded {@code ModelInferRequest}; must not be modified
 * @param request the attributes used for routing
 * @param deadlineNanos the deadline, on the {@link System#nanoTime()} scale
 * @param timers the timers of the request's connection
 * @param caller the caller's trace context; null if there is none or tracing is off
 * @param others the fallback versions
 */
@SuppressWarnings("ArrayRecordComponent") // Passed along once; never compared or hashed.
public record InboundRequest(
    byte[] message,
    Request request,
    long deadlineNanos,
    Timers timers,
    @Nullable TraceContext caller,
    OtherVersions others) {
  /** Creates a request without fallback versions. */
  public InboundRequest(
      byte[] message,
      Request request,
      long deadlineNanos,
      Timers timers,
      @Nullable TraceContext caller) {
    this(message, request, deadlineNanos, timers, caller, OtherVersions.NONE);
  }
}
