// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyException.Code;
import io.rhizome.node.policy.PolicySource;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.Reasons;
import java.io.IOException;
import java.net.ConnectException;
import java.util.Set;

/** Converts {@link PolicyException}s to and from gRPC statuses. */
public final class PolicyErrors {
  private static final Metadata.Key<String> CODE =
      Metadata.Key.of("rhizome-policy-code", Metadata.ASCII_STRING_MARSHALLER);

  private PolicyErrors() {}

  /** Returns the status for a failed proposal. */
  public static StatusRuntimeException toStatus(Throwable failure) {
    Throwable cause = PolicyException.cause(failure);
    if (!(cause instanceof PolicyException refused)) {
      return Status.INTERNAL
          .withDescription(String.valueOf(cause.getMessage()))
          .asRuntimeException();
    }
    Status status =
        switch (refused.code()) {
          case INVALID -> Status.INVALID_ARGUMENT;
          case DENIED -> Status.PERMISSION_DENIED;
          case CONFLICT -> Status.ABORTED;
          case NO_QUORUM, UNKNOWN -> Status.UNAVAILABLE;
          case FAILED -> Status.FAILED_PRECONDITION;
        };
    Metadata trailers = new Metadata();
    trailers.put(CODE, refused.code().name());
    return status.withDescription(refused.getMessage()).asRuntimeException(trailers);
  }

  /** Returns the status with which a node without a vote turns a follower away. */
  public static StatusRuntimeException noVote(NodeId self) {
    Metadata trailers = new Metadata();
    trailers.put(Reasons.KEY, Reasons.format(Status.Code.UNAVAILABLE, Set.of(Reason.NO_VOTE)));
    return Status.UNAVAILABLE
        .withDescription("node " + self.shortName() + " has no vote")
        .asRuntimeException(trailers);
  }

  /** Decodes the failure of a call to a voter, as {@link PolicySource#propose} reports it. */
  public static Exception fromStatus(Throwable answer) {
    if (answer instanceof IOException) {
      return new ConnectException(answer.getMessage()); // There was no channel to call.
    }
    Status status = Status.fromThrowable(answer);
    Metadata trailers = Status.trailersFromThrowable(answer);
    String name = trailers == null ? null : trailers.get(CODE);
    String message = String.valueOf(status.getDescription());
    for (Code code : Code.values()) {
      if (code.name().equals(name)) {
        return new PolicyException(code, message);
      }
    }
    if (status.getCause() instanceof ConnectException
        || Reasons.of(answer).contains(Reason.NO_VOTE)) {
      return new ConnectException(message);
    }
    return switch (status.getCode()) {
      case UNAVAILABLE, DEADLINE_EXCEEDED -> new IOException(message, answer);
      default -> new PolicyException(Code.UNKNOWN, status.getCode() + ": " + message, answer);
    };
  }
}
