// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.error;

import io.rhizome.node.base.memory.InFlightBytes;

/** A rejected request. The message is sent to the client. */
public final class RefusedException extends ServingException {
  private static final long serialVersionUID = 1L;

  private final transient ServingError error;

  public RefusedException(ErrorCode code, String message) {
    this(new ServingError(code, message));
  }

  public RefusedException(ServingError error) {
    super(error.message(), null);
    this.error = error.with(null);
  }

  /** Creates the rejection of an oversized request. */
  public static RefusedException tooLarge(String message) {
    return new RefusedException(ErrorCode.TOO_LARGE, message);
  }

  /** Creates the rejection of a call for which no thread is free. */
  public static RefusedException tooManyCalls() {
    return new RefusedException(ErrorCode.OVERLOADED, "too many calls wait for a thread");
  }

  /** Reserves memory for a request, or rejects the request as overloaded. */
  public static void reserveOrThrow(InFlightBytes.Hold hold, long bytes) throws RefusedException {
    if (!hold.grow(bytes)) {
      throw new RefusedException(ServingError.memoryFull(hold));
    }
  }

  @Override
  public ServingError error() {
    return error;
  }
}
