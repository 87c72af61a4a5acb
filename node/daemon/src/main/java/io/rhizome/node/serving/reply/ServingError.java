// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.reply;

import io.rhizome.node.access.AccessException;
import io.rhizome.node.jobs.JobException;

/**
 * The failure of a request.
 *
 * @param message the cause, the nodes tried and the remedy; truncated to {@value #MAX_MESSAGE}
 *     characters because it is sent in headers
 * @param retryNanos the delay after which a retry may succeed; 0 if unknown
 */
public record ServingError(ErrorCode code, String message, long retryNanos) {
  private static final int MAX_MESSAGE = 1_000;

  /** Creates an error without a retry delay. */
  public ServingError(ErrorCode code, String message) {
    this(code, message, 0);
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
