// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.NodeId;
import java.util.List;

/**
 * The failure of a request, with its attempts.
 *
 * @param kind the category of the failure
 * @param message text for the client: the cause, each attempt, and the excluded holders
 * @param attempts the failed attempts from this node, in order
 * @param retryNanos time until a holder skipped as overloaded may accept requests; 0 if unknown
 */
public record DispatchError(Kind kind, String message, List<Attempt> attempts, long retryNanos) {
  public DispatchError {
    attempts = List.copyOf(attempts);
  }

  /** True if the request may have reached an executor. */
  public boolean mayHaveRun() {
    return attempts.stream().anyMatch(attempt -> attempt.failure().kind().mayHaveRun());
  }

  /** Failure categories. The node maps each to one gRPC and one HTTP status. */
  public enum Kind {
    /**
     * No usable node holds the model or version, and no attempt was made. The caller determines
     * whether the model is unknown or just unreachable.
     */
    NO_HOLDER(false),
    /** At least one holder was overloaded and no other could serve. */
    OVERLOADED(true),
    /** Holders exist, but none could be reached or none answered. */
    UNAVAILABLE(true),
    /** The request is not idempotent and may have run on a node that failed or timed out. */
    MAY_HAVE_RUN(false),
    /** Policy forbids all reachable holders. */
    FORBIDDEN(false),
    /** The deadline passed. */
    DEADLINE_EXCEEDED(false),
    /** The last attempt failed with an error that any holder would return. */
    FINAL(false),
    /** The caller gave up. */
    CANCELLED(false);

    private final boolean retryLater;

    Kind(boolean retryLater) {
      this.retryLater = retryLater;
    }

    /** True if the same request may succeed later. */
    public boolean retryLater() {
      return retryLater;
    }
  }

  /** A failed attempt and the holder that it was meant for. */
  public record Attempt(NodeId node, Failure failure) {}
}
