// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.error.ServingException;

/** A denied call. The message is sent to the client. */
public final class AccessException extends ServingException {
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
    super(message);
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

  @Override
  public ServingError error() {
    ErrorCode forClients =
        switch (reason) {
          case NO_KEY -> ErrorCode.UNAUTHENTICATED;
          case NOT_ALLOWED -> ErrorCode.FORBIDDEN;
          case TOO_MANY -> ErrorCode.OVERLOADED;
          case STALE_POLICY -> ErrorCode.UNAVAILABLE;
        };
    return new ServingError(forClients, String.valueOf(getMessage()), retryNanos);
  }
}
