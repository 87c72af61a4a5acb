// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.scheduler.Explanation;
import io.rhizome.scheduler.Request;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Traces requests across nodes. Thread-safe; never blocks or throws. */
@FunctionalInterface
public interface Tracing {
  /** Starts the span of an inbound request, as a child of the caller's span if there is one. */
  Span arrived(Request request, @Nullable TraceContext caller);

  /** A traced step of a request. Calls after the span has ended do nothing. */
  interface Span {
    /** The id of the whole trace, 32 hexadecimal digits. */
    String traceId();

    /** Returns whether the span is recorded. If not, callers can skip computing its attributes. */
    boolean isRecorded();

    /** Records a routing decision and its reasons. */
    void decided(Explanation why, Function<NodeId, String> names);

    /** Returns the context to propagate to the next node. */
    TraceContext context();

    /** Starts a child span for a remote attempt. */
    Span forward(String peer);

    /** Starts a child span for a local run. */
    Span run();

    /** Records the queue and compute times. */
    void times(long queueNanos, long computeNanos);

    /** Ends the span successfully. */
    void end();

    /** Ends the span with an error, which may be a client error. */
    default void fail(ServingError error) {
      fail(error.code() + ": " + error.message());
    }

    /** Ends the span after a connection failure. */
    void fail(String why);
  }
}
