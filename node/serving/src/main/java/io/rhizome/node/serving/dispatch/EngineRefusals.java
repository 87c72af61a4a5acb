// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.Reason;
import io.rhizome.scheduler.DispatchError;
import io.rhizome.scheduler.DispatchError.Kind;
import org.jspecify.annotations.Nullable;

/**
 * Collects how engines and their nodes refused the attempts of one request, and decides what
 * follows when no attempt is left. Not thread-safe.
 */
final class EngineRefusals {
  /** The attempts that ended with an engine's response, or that a node found unsuitable. */
  private int count;

  private @Nullable ErrorResponse response;
  private boolean declined;

  void add(ServingError error) {
    ErrorResponse next = error.response();
    declined |= error.has(Reason.ENGINE_DECLINED);
    if (next != null) {
      response = response == null ? next : response.or(next);
      count++;
    } else if (error.code() == ErrorCode.UNSUITABLE) {
      count++;
    }
  }

  /** Returns whether a node declined the request, and no other could take it. */
  boolean callsForInsisting(DispatchError error) {
    return declined && (error.kind() == Kind.UNAVAILABLE || error.kind() == Kind.FORBIDDEN);
  }

  /**
   * Returns the engine's response that the client is to get. There is none if a holder was out of
   * reach or full: that one may take the request later, which only the node's own error says.
   */
  @Nullable ErrorResponse response(DispatchError error) {
    if (response == null || count < error.attempts().size()) {
      return null;
    }
    return switch (error.kind()) {
      case UNAVAILABLE, FORBIDDEN, MAY_HAVE_RUN -> response;
      case OVERLOADED -> response.isOverload() ? response : null;
      default -> null;
    };
  }
}
