// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.error;

import io.rhizome.node.protocol.MalformedException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts exceptions to the errors that clients get. */
public final class ApiErrors {
  private static final Logger log = LoggerFactory.getLogger(ApiErrors.class);

  private ApiErrors() {}

  /** Returns the failure inside the wrappers that futures add. */
  public static Throwable unwrap(Throwable failure) {
    Throwable cause = failure;
    while (cause instanceof CompletionException && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  /** Converts a failure, and logs it if it is unexpected. */
  public static ServingError of(Throwable failure) {
    Throwable cause = unwrap(failure);
    String message = String.valueOf(cause.getMessage());
    if (cause instanceof MalformedException malformed) {
      return new ServingError(ErrorCode.INVALID, message).because(malformed.reasons());
    }
    if (cause instanceof ServingException known) {
      return known.error();
    }
    if (cause instanceof RejectedExecutionException) {
      return new ServingError(ErrorCode.OVERLOADED, "the node's threads are busy; retry later");
    }
    log.error("unexpected error in a client's call", cause);
    return new ServingError(ErrorCode.INTERNAL, "internal error");
  }
}
