// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.grpc.Metadata;
import org.jspecify.annotations.Nullable;

/**
 * The unvalidated header values of a W3C trace context.
 *
 * @param traceparent identifies the trace and the parent span
 * @param tracestate vendor data; empty if there is none
 */
public record TraceContext(String traceparent, String tracestate) {
  /** The header of {@link #traceparent}. */
  public static final String PARENT = "traceparent";

  /** The header of {@link #tracestate}. */
  public static final String STATE = "tracestate";

  private static final Metadata.Key<String> PARENT_KEY =
      Metadata.Key.of(PARENT, Metadata.ASCII_STRING_MARSHALLER);
  private static final Metadata.Key<String> STATE_KEY =
      Metadata.Key.of(STATE, Metadata.ASCII_STRING_MARSHALLER);

  /** Creates a context from header values. Returns null if there is no parent. */
  static @Nullable TraceContext of(@Nullable String parent, @Nullable String state) {
    return parent == null ? null : new TraceContext(parent, state == null ? "" : state);
  }

  /** Reads the caller's context. Returns null if it sent none. */
  static @Nullable TraceContext of(Metadata headers) {
    return of(headers.get(PARENT_KEY), headers.get(STATE_KEY));
  }

  /** Adds this context to the headers. */
  public void putInto(Metadata headers) {
    headers.put(PARENT_KEY, traceparent);
    if (!tracestate.isEmpty()) {
      headers.put(STATE_KEY, tracestate);
    }
  }
}
