// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import java.util.concurrent.CompletionException;

/** Reports that a proposal was not committed, or that its outcome is unknown. */
public class PolicyException extends Exception {
  private static final long serialVersionUID = 1;

  /** Ends the message of a write that found no majority, and reached no leader. */
  public static final String NOTHING_CHANGED = "; nothing was changed";

  /** The advice after a short outage. */
  static final String TRY_AGAIN = "; try again in a moment";

  /** Begins the advice after a lasting outage. */
  static final String LASTING_OUTAGE = "; no majority has been in reach";

  private static final String UNSURE = "the change may or may not be committed; ";

  /**
   * Creates the failure of a proposal that found no majority, and may have been sent to a leader.
   */
  public static PolicyException undecided(boolean maybeCommitted, String reason) {
    return maybeCommitted
        ? new PolicyException(Code.UNKNOWN, UNSURE + reason)
        : new PolicyException(Code.NO_QUORUM, reason);
  }

  /** Returns the message without the words that {@link #undecided} adds. */
  public String detail() {
    return String.valueOf(getMessage()).replace(UNSURE, "");
  }

  /** Returns a message without the advice to wait for the voters, or to bring them back. */
  public static String withoutAdvice(String message) {
    int lasting = message.indexOf(LASTING_OUTAGE);
    return (lasting < 0 ? message : message.substring(0, lasting)).replace(TRY_AGAIN, "");
  }

  /** Unwraps the failure of a {@link PolicyStore} stage from a {@link CompletionException}. */
  public static Throwable cause(Throwable failure) {
    return failure instanceof CompletionException && failure.getCause() != null
        ? failure.getCause()
        : failure;
  }

  /** The kind of failure, which determines the remedy. */
  public enum Code {
    /** The proposal is malformed or too large. */
    INVALID,
    /** The proof does not authorize the proposal. */
    DENIED,
    /** A resource's version differs from the expected one. Read it again before retrying. */
    CONFLICT,
    /** No majority can be reached: nothing was written; try again later. */
    NO_QUORUM,
    /** The proposal may have been committed. Retry with the same id. */
    UNKNOWN,
    /** The local store has stopped, usually because of its disk. The message gives the cause. */
    FAILED
  }

  private final Code code;

  public PolicyException(Code code, String message) {
    super(message);
    this.code = code;
  }

  public PolicyException(Code code, String message, Throwable cause) {
    super(message, cause);
    this.code = code;
  }

  public Code code() {
    return code;
  }
}
