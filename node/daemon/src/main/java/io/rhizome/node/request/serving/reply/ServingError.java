// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.serving.reply;

import io.rhizome.node.core.access.AccessException;
import io.rhizome.node.core.engines.ErrorResponse;
import io.rhizome.node.jobs.JobException;
import org.jspecify.annotations.Nullable;

/**
 * The failure of a request.
 *
 * @param message the cause, the nodes tried and the remedy; truncated to {@value #MAX_MESSAGE}
 *     characters because it is sent in headers
 * @param retryNanos the delay after which a retry may succeed; 0 if unknown
 * @param response the engine's own error, which HTTP clients get in place of the code and message
 */
public record ServingError(
    ErrorCode code, String message, long retryNanos, @Nullable ErrorResponse response) {
  private static final int MAX_MESSAGE = 1_000;

  /** Creates an error without an engine's response. */
  public ServingError(ErrorCode code, String message, long retryNanos) {
    this(code, message, retryNanos, null);
  }

  /** Creates an error without a retry delay. */
  public ServingError(ErrorCode code, String message) {
    this(code, message, 0);
  }

  /** Returns this error with an engine's response. */
  public ServingError with(@Nullable ErrorResponse engineResponse) {
    return new ServingError(code, message, retryNanos, engineResponse);
  }

  /** Converts an access denial. */
  public static ServingError of(AccessException refusal) {
    return new ServingError(
        ErrorCode.of(refusal.reason()), String.valueOf(refusal.getMessage()), refusal.retryNanos());
  }

  /** Converts the failure of a job operation. */
  public static ServingError of(JobException refusal) {
    return new ServingError(ErrorCode.of(refusal.code()), String.valueOf(refusal.getMessage()));
  }

  public ServingError {
    if (message.length() > MAX_MESSAGE) {
      message = message.substring(0, MAX_MESSAGE) + "...";
    }
  }
}
