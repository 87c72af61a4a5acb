// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.error;

import io.grpc.Status;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.protocol.HopReport.Outcome;
import io.rhizome.scheduler.DispatchError;
import io.rhizome.scheduler.Failure;

/** All request failures, each with its gRPC status, HTTP status and outcome for peers. */
public enum ErrorCode {
  /** The request is malformed, or has the wrong shape or datatype. */
  INVALID(Status.Code.INVALID_ARGUMENT, 400, Outcome.FINAL, false),
  /** The engines that were tried do not support the request; another engine may. */
  UNSUITABLE(Status.Code.FAILED_PRECONDITION, 400, Outcome.REFUSED, false),
  /** The caller did not authenticate. */
  UNAUTHENTICATED(Status.Code.UNAUTHENTICATED, 401, Outcome.FINAL, false),
  /** The caller lacks permission. */
  FORBIDDEN(Status.Code.PERMISSION_DENIED, 403, Outcome.FINAL, false),
  /** The model or version is not in the mesh. If a peer reports this, another peer may be tried. */
  UNKNOWN_MODEL(Status.Code.NOT_FOUND, 404, Outcome.REFUSED, false),
  /** No job has that id, or none that this caller may see. */
  UNKNOWN_JOB(Status.Code.NOT_FOUND, 404, Outcome.FINAL, false),
  /** Another job has that id. */
  CONFLICT(Status.Code.ALREADY_EXISTS, 409, Outcome.FINAL, false),
  /** The request or response exceeds a node's size limit. Retrying does not help. */
  TOO_LARGE(Status.Code.RESOURCE_EXHAUSTED, 413, Outcome.FINAL, false),
  /** No capacity is available now. */
  OVERLOADED(Status.Code.RESOURCE_EXHAUSTED, 429, Outcome.OVERLOADED, true),
  /** The node lacks the memory or storage to load a model. */
  NO_ROOM(Status.Code.RESOURCE_EXHAUSTED, 507, Outcome.FINAL, false),
  /** The model ran and failed on this input. */
  MODEL_FAILED(Status.Code.INTERNAL, 500, Outcome.FINAL, false),
  /** No reachable node could serve the request. */
  UNAVAILABLE(Status.Code.UNAVAILABLE, 503, Outcome.REFUSED, true),
  /** The request may have run on a node that was lost. The client decides whether to retry. */
  MAY_HAVE_RUN(Status.Code.UNKNOWN, 502, Outcome.BROKEN, false),
  /** The deadline passed. */
  DEADLINE_EXCEEDED(Status.Code.DEADLINE_EXCEEDED, 504, Outcome.EXPIRED, false),
  /** The caller cancelled the request. */
  CANCELLED(Status.Code.CANCELLED, 499, Outcome.CANCELLED, false),
  /** A defect of this node. */
  INTERNAL(Status.Code.INTERNAL, 500, Outcome.FINAL, false);

  private final Status.Code grpc;
  private final int http;
  private final Outcome outcome;
  private final boolean retryLater;

  ErrorCode(Status.Code grpc, int http, Outcome outcome, boolean retryLater) {
    this.grpc = grpc;
    this.http = http;
    this.outcome = outcome;
    this.retryLater = retryLater;
  }

  /** The status that gRPC clients get. */
  public Status.Code grpc() {
    return grpc;
  }

  /** The status that HTTP clients get. */
  public int http() {
    return http;
  }

  /** The outcome reported to a peer that forwarded the request. */
  public Outcome outcome() {
    return outcome;
  }

  /** Returns whether the same request may succeed a little later. */
  public boolean retryLater() {
    return retryLater;
  }

  /**
   * Returns whether a server span counts it as an error, by OpenTelemetry's conventions for gRPC.
   */
  public boolean isServerError() {
    return switch (grpc) {
      case UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE, DATA_LOSS -> true;
      default -> false;
    };
  }

  public static ErrorCode of(InferenceException.Code code) {
    return switch (code) {
      case INVALID_ARGUMENT -> INVALID;
      case OVERLOADED, OUT_OF_MEMORY -> OVERLOADED;
      case DEADLINE_EXCEEDED -> DEADLINE_EXCEEDED;
      case CANCELLED -> CANCELLED;
      case MODEL_FAILED -> MODEL_FAILED;
      case NOT_LOADED, CLOSED, UNLOADABLE, LOCAL_FAULT -> UNAVAILABLE;
    };
  }

  public static ErrorCode of(DispatchError.Kind kind) {
    return switch (kind) {
      case NO_HOLDER -> UNKNOWN_MODEL;
      case OVERLOADED -> OVERLOADED;
      case UNAVAILABLE -> UNAVAILABLE;
      case MAY_HAVE_RUN -> MAY_HAVE_RUN;
      case DEADLINE_EXCEEDED -> DEADLINE_EXCEEDED;
      case CANCELLED -> CANCELLED;
      case FORBIDDEN -> FORBIDDEN;
      case FINAL -> INTERNAL;
    };
  }

  /** Maps a peer's outcome and status. Peers send only the combinations that this enum defines. */
  public static ErrorCode ofPeer(Outcome outcome, Status.Code status) {
    return switch (outcome) {
      case OVERLOADED -> OVERLOADED;
      case REFUSED -> status == Status.Code.FAILED_PRECONDITION ? UNSUITABLE : UNAVAILABLE;
      case CANCELLED -> UNAVAILABLE;
      case BROKEN -> MAY_HAVE_RUN;
      case EXPIRED -> DEADLINE_EXCEEDED;
      case FINAL, ANSWERED ->
          switch (status) {
            case INVALID_ARGUMENT -> INVALID;
            case PERMISSION_DENIED -> FORBIDDEN;
            case RESOURCE_EXHAUSTED -> TOO_LARGE;
            default -> MODEL_FAILED;
          };
    };
  }

  public Failure.Kind failure() {
    return switch (outcome) {
      case OVERLOADED -> Failure.Kind.OVERLOADED;
      case REFUSED -> Failure.Kind.REFUSED;
      case BROKEN -> Failure.Kind.BROKEN;
      case EXPIRED -> Failure.Kind.EXPIRED;
      case CANCELLED -> Failure.Kind.CANCELLED;
      case FINAL, ANSWERED -> Failure.Kind.FINAL;
    };
  }
}
