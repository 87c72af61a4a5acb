// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.Reasons;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The reason why an engine gave no complete response.
 *
 * @param message a readable description. Clients see it, so it lacks the engine's address.
 * @param retryNanos the suggested retry delay of an overloaded engine, or 0
 * @param response what the engine answered, if that is for the client to see
 * @param reasons the causes that a program may act on
 */
public record EngineFailure(
    Kind kind,
    String message,
    long retryNanos,
    @Nullable ErrorResponse response,
    Set<Reason> reasons) {

  /** The stage that a request had reached. */
  public enum Kind {
    /** The engine is at capacity. */
    OVERLOADED,
    /** The request did not reach an engine that can take it: another node may try. */
    REFUSED,
    /** No engine here can take such a request, whose prompt may be too long: another node may. */
    UNSUITABLE,
    /** The connection broke after the request was sent. */
    BROKEN,
    /** The caller cancelled it. */
    CANCELLED
  }

  /** Creates a failure without reasons. */
  public EngineFailure(
      Kind kind, String message, long retryNanos, @Nullable ErrorResponse response) {
    this(kind, message, retryNanos, response, Set.of());
  }

  /** Creates the failure of an engine that broke off its answer. */
  public static EngineFailure brokeOff(String message) {
    return new EngineFailure(Kind.BROKEN, message, 0, null, Set.of(Reason.ENGINE_BROKE));
  }

  /** Creates a failure that the node found, without a response of the engine. */
  public EngineFailure(Kind kind, String message, long retryNanos) {
    this(kind, message, retryNanos, null);
  }

  /**
   * Leaves a request to other nodes, whose engines may suit it better. If none takes it, the entry
   * node {@linkplain EngineRequest#insisting insists}.
   */
  public static EngineFailure declined(String who, String model, String why) {
    return new EngineFailure(
        Kind.UNSUITABLE,
        who + " cannot answer this with '" + model + "': " + why,
        0,
        null,
        Set.of(Reason.ENGINE_DECLINED));
  }

  public static EngineFailure noEngine(String model) {
    return new EngineFailure(Kind.REFUSED, "this node has no engine for model '" + model + "'", 0);
  }

  public static EngineFailure noMemory() {
    return new EngineFailure(Kind.OVERLOADED, "too many large requests wait at this node", 0);
  }

  /**
   * Returns the failure to report after two engines failed a request. An engine that gave no
   * response counts most, because it may take the request later.
   */
  public EngineFailure or(EngineFailure later) {
    if (later.response == null) {
      return later;
    }
    return response != null && response.or(later.response).equals(later.response) ? later : this;
  }

  /** Returns this failure with the engine's response in another form. */
  public EngineFailure with(@Nullable ErrorResponse other) {
    return new EngineFailure(kind, message, retryNanos, other, reasons);
  }

  /** Returns this failure with a further reason. */
  public EngineFailure because(Reason more) {
    return new EngineFailure(
        kind, message, retryNanos, response, Reasons.union(reasons, Set.of(more)));
  }

  /** Ends a request that no engine has received, and returns its call. */
  public StreamHandle report(EngineListener reply) {
    reply.onFailed(this);
    return StreamHandle.NONE;
  }
}
