// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

/**
 * The failure of one attempt.
 *
 * @param kind determines whether the request can be retried
 * @param message a description, such as {@code queue full (64 of 64)}
 */
public record Failure(Kind kind, String message) {
  /** Failure categories by retry semantics. */
  public enum Kind {
    /** Rejected as overloaded. The request provably never reached an executor. */
    OVERLOADED,
    /**
     * Refused for another reason, such as a connection refused, a GOAWAY, or a node that does not
     * hold the model after all. It provably never reached an executor.
     */
    REFUSED,
    /** Lost after bytes were sent, so the request may have run. Retried only if idempotent. */
    BROKEN,
    /** Timed out, so the request may still be running. Retried only if idempotent. */
    SILENT,
    /** An error that any holder would return: invalid or oversized input, or a model failure. */
    FINAL,
    /** The deadline passed. */
    EXPIRED,
    /** The caller gave up. */
    CANCELLED;

    /** True if the request may have run or may still be running. */
    public boolean mayHaveRun() {
      return this == BROKEN || this == SILENT;
    }

    /** True if the failure suggests that the node is unavailable. */
    public boolean wasUnheard() {
      return this == REFUSED || mayHaveRun();
    }

    /** True if another holder may succeed. */
    public boolean retriable() {
      return this == OVERLOADED || this == REFUSED || mayHaveRun();
    }
  }
}
