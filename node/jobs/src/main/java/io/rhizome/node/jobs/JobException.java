// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.error.ServingException;
import io.rhizome.node.protocol.Reason;
import java.io.IOException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A failed job operation. The message gives the cause and the remedy. */
public final class JobException extends ServingException {

  private static final long serialVersionUID = 1;

  private final Code code;
  private final boolean storeStarting;

  /** The kind of failure. */
  public enum Code {
    /** No job has this id. */
    NOT_FOUND,
    /** Another job has this id. */
    CONFLICT,
    /** The request is invalid. The message names the field. */
    INVALID,
    /** Policy does not let this node keep the items. */
    FORBIDDEN,
    /** An item or a job exceeds its size limit. */
    TOO_LARGE,
    /** No majority of the site is reachable, or the store is starting. Retryable. */
    UNAVAILABLE,
    /** The disk is full, or a limit is reached. */
    FULL
  }

  public JobException(Code code, String message) {
    this(code, message, null, false);
  }

  public JobException(Code code, String message, Throwable cause) {
    this(code, message, cause, cause instanceof JobException inner && inner.storeStarting);
  }

  private JobException(
      Code code, String message, @Nullable Throwable cause, boolean storeStarting) {
    super(message, cause);
    this.code = code;
    this.storeStarting = storeStarting;
  }

  /** Creates the error of a site whose store starts, which it does when a job needs it. */
  public static JobException storeStarting() {
    return new JobException(Code.UNAVAILABLE, "the job store is starting", null, true);
  }

  public boolean isStoreStarting() {
    return storeStarting;
  }

  public Code code() {
    return code;
  }

  /** Creates the error for a job that does not exist or is hidden from the caller. */
  public static JobException unknown(JobId id) {
    return new JobException(Code.NOT_FOUND, "no job has the id '" + id + "'");
  }

  /** Returns the refusal for a file that could not be written. */
  public static JobException diskFull(IOException e) {
    return new JobException(
        Code.FULL, "jobs: cannot write to this node's disk: " + e.getMessage(), e);
  }

  @Override
  public ServingError error() {
    ErrorCode forClients =
        switch (code) {
          case NOT_FOUND -> ErrorCode.UNKNOWN_JOB;
          case CONFLICT -> ErrorCode.CONFLICT;
          case INVALID -> ErrorCode.INVALID;
          case FORBIDDEN -> ErrorCode.FORBIDDEN;
          case TOO_LARGE -> ErrorCode.TOO_LARGE;
          case FULL -> ErrorCode.OVERLOADED;
          case UNAVAILABLE -> ErrorCode.UNAVAILABLE;
        };
    return new ServingError(forClients, String.valueOf(getMessage()))
        .because(storeStarting ? Set.of(Reason.JOB_STORE_STARTING) : Set.of());
  }
}
