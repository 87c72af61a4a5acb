// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.error;

import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.Reasons;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The failure of a request.
 *
 * @param message the cause, the nodes tried and the remedy; truncated to {@value #MAX_MESSAGE}
 *     characters because it is sent in headers
 * @param retryNanos the delay after which a retry may succeed; 0 if unknown
 * @param response the engine's own error, which HTTP clients get in place of the code and message
 * @param reasons the causes that a program may act on, those of all attempts included
 */
public record ServingError(
    ErrorCode code,
    String message,
    long retryNanos,
    @Nullable ErrorResponse response,
    Set<Reason> reasons) {
  private static final int MAX_MESSAGE = 1_000;

  /** Creates an error without reasons. */
  public ServingError(
      ErrorCode code, String message, long retryNanos, @Nullable ErrorResponse response) {
    this(code, message, retryNanos, response, Set.of());
  }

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
    return new ServingError(code, message, retryNanos, engineResponse, reasons);
  }

  /** Returns this error with further reasons. */
  public ServingError because(Set<Reason> more) {
    return new ServingError(code, message, retryNanos, response, Reasons.union(reasons, more));
  }

  public ServingError because(Reason more) {
    return because(Set.of(more));
  }

  /**
   * Returns the error to report after two engines failed a request. An engine that gave no response
   * counts most, because it may take the request later.
   */
  public ServingError or(ServingError later) {
    if (later.response == null) {
      return later;
    }
    return response != null && response.or(later.response).equals(later.response) ? later : this;
  }

  public boolean has(Reason reason) {
    return reasons.contains(reason);
  }

  /** Returns the value of the header or trailer {@link Reasons#NAME}. */
  public String reasonHeader() {
    return Reasons.format(code, reasons);
  }

  /** Creates the error of a node whose memory for requests is taken, or too small. */
  public static ServingError memoryFull(InFlightBytes.Hold refused) {
    return refused.canNeverFit()
        ? new ServingError(ErrorCode.TOO_LARGE, refused.refusal())
            .because(Set.of(Reason.INPUT_TOO_LONG))
        : new ServingError(ErrorCode.OVERLOADED, refused.refusal())
            .because(Set.of(Reason.MEMORY_FULL));
  }

  public static ServingError cancelled() {
    return new ServingError(ErrorCode.CANCELLED, "cancelled by the caller");
  }

  /** Creates the error of an engine that broke off its answer. */
  public static ServingError engineBroke(String message) {
    return new ServingError(ErrorCode.MAY_HAVE_RUN, message).because(Reason.ENGINE_BROKE);
  }

  /**
   * Leaves a request to other nodes, whose engines may suit it better. If none takes it, the entry
   * node insists.
   */
  public static ServingError engineDeclined(String who, String model, String why) {
    return new ServingError(
            ErrorCode.UNSUITABLE, who + " cannot answer this with '" + model + "': " + why)
        .because(Reason.ENGINE_DECLINED);
  }

  public static ServingError noEngine(String model) {
    return new ServingError(
        ErrorCode.UNAVAILABLE, "this node has no engine for model '" + model + "'");
  }

  /** Creates the error for a request that cannot be edited for its engine now. */
  public static ServingError noMemory() {
    return new ServingError(ErrorCode.OVERLOADED, "too many large requests wait at this node");
  }

  /** Converts the failure of a model's run. */
  public static ServingError of(InferenceException failure) {
    Set<Reason> reasons =
        switch (failure.detail()) {
          case LONG_INPUT -> Set.of(Reason.INPUT_TOO_LONG);
          case NO_IMAGE -> Set.of(Reason.NOT_AN_IMAGE);
          case NONE, UNKNOWN_CATEGORY, TIED_NEIGHBOURS, NOT_A_NUMBER -> Set.of();
        };
    return new ServingError(ErrorCode.of(failure.code()), String.valueOf(failure.getMessage()))
        .because(reasons);
  }

  public ServingError {
    if (message.length() > MAX_MESSAGE) {
      message = message.substring(0, MAX_MESSAGE) + "...";
    }
  }
}
