// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.grpc.Status;
import io.grpc.StatusException;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorTrailers;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.error.ServingException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maps job failures to gRPC statuses. */
final class JobErrors {
  private static final Logger log = LoggerFactory.getLogger(JobErrors.class);

  private JobErrors() {}

  /** Converts a failure, and logs it if it is unexpected. */
  static StatusException toStatus(Exception failure) {
    if (failure instanceof ServingException known) {
      return toStatus(known.error());
    }
    log.error("unexpected error in a job call", failure);
    return toStatus(new ServingError(ErrorCode.INTERNAL, "internal error"));
  }

  static StatusException toStatus(ServingError error) {
    return Status.fromCode(error.code().grpc())
        .withDescription(error.message())
        .asException(ErrorTrailers.of(error));
  }
}
