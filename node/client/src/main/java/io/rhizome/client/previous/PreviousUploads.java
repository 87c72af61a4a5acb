// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.previous;

import io.grpc.Status;
import io.grpc.StatusException;

/** Recognises a node of release 0.6, which takes only one item of a job in each message. */
public final class PreviousUploads {
  /** Release 0.6 skips a list of items as an unknown field, and then finds the message empty. */
  private static final String EMPTY_MESSAGE = "a message must have a spec or an item";

  private PreviousUploads() {}

  /** Returns true if a submission failed because a message had several items. */
  public static boolean needsSingleItems(StatusException failure) {
    Status status = failure.getStatus();
    return status.getCode() == Status.Code.INVALID_ARGUMENT
        && String.valueOf(status.getDescription()).contains(EMPTY_MESSAGE);
  }
}
