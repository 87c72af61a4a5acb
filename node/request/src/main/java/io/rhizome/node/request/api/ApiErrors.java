// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.api;

import io.rhizome.node.core.access.AccessException;
import io.rhizome.node.core.models.support.ModelException;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.request.serving.reply.ErrorCode;
import io.rhizome.node.request.serving.reply.ServingError;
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
    if (cause instanceof RefusedException refused) {
      return refused.error();
    }
    if (cause instanceof ModelException model) {
      return new ServingError(ErrorCode.of(model.code()), message);
    }
    if (cause instanceof JobException job) {
      return ServingError.of(job);
    }
    if (cause instanceof AccessException refusal) {
      return ServingError.of(refusal);
    }
    if (cause instanceof RejectedExecutionException) {
      return new ServingError(ErrorCode.OVERLOADED, "the node's threads are busy; retry later");
    }
    log.error("unexpected error in a client's call", cause);
    return new ServingError(ErrorCode.INTERNAL, "internal error");
  }
}
