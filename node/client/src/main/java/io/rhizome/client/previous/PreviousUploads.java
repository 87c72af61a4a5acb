// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.previous;

import io.grpc.Status;
import io.grpc.StatusException;

/** Recognises a node of release 0.6, which takes only one item of a job in each message. */
public final class PreviousUploads {
  private PreviousUploads() {}

  /** Returns true if a submission may have failed only because a message had several items. */
  public static boolean mayNeedSingleItems(StatusException failure) {
    return failure.getStatus().getCode() == Status.Code.INVALID_ARGUMENT;
  }
}
