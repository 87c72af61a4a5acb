// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.call;

/**
 * The reason why an engine gave no complete response.
 *
 * @param message a readable description that names the engine
 * @param retryNanos the suggested retry delay of an overloaded engine, or 0
 */
public record EngineFailure(Kind kind, String message, long retryNanos) {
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

  public static EngineFailure noEngine(String model) {
    return new EngineFailure(Kind.REFUSED, "this node has no engine for model '" + model + "'", 0);
  }

  public static EngineFailure noMemory() {
    return new EngineFailure(Kind.OVERLOADED, "too many large requests wait at this node", 0);
  }

  /** Ends a request that no engine has received, and returns its call. */
  public StreamHandle report(EngineListener reply) {
    reply.onFailed(this);
    return StreamHandle.NONE;
  }
}
