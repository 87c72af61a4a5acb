// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.batch;

import io.grpc.Status;
import io.grpc.StatusException;
import io.rhizome.node.core.access.AccessException;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.request.ports.grpc.ErrorTrailers;
import io.rhizome.node.request.serving.reply.ErrorCode;
import io.rhizome.node.request.serving.reply.ServingError;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Maps job failures to gRPC statuses. */
final class JobErrors {
  private static final Logger log = LoggerFactory.getLogger(JobErrors.class);

  private JobErrors() {}

  /** Converts a failure, and logs it if it is unexpected. */
  static StatusException toStatus(Exception failure) {
    if (failure instanceof JobException refusal) {
      return toStatus(ServingError.of(refusal));
    }
    if (failure instanceof AccessException refusal) {
      return toStatus(ServingError.of(refusal));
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
