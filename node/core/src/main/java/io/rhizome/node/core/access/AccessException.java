// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.access;

/** A denied call. The message is sent to the client. */
public final class AccessException extends Exception {
  private static final long serialVersionUID = 1L;

  private final Reason reason;
  private final long retryNanos;

  /** The reason for a denial, which determines the client's remedy. */
  public enum Reason {
    /** The key is missing or invalid. */
    NO_KEY,
    /** The key is valid but lacks the permission. */
    NOT_ALLOWED,
    /** The client exceeded a limit or sent too many invalid keys, and should wait. */
    TOO_MANY,
    /** The node's policy is too old. The client should wait or use another node. */
    STALE_POLICY
  }

  AccessException(Reason reason, String message) {
    this(reason, message, 0);
  }

  AccessException(Reason reason, String message, long retryNanos) {
    // No stack trace: denials are expected, and any client can cause many.
    super(message, null, false, false);
    this.reason = reason;
    this.retryNanos = retryNanos;
  }

  public Reason reason() {
    return reason;
  }

  /** Returns the delay after which a retry may succeed; 0 if unknown. */
  public long retryNanos() {
    return retryNanos;
  }
}
