// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.forward;

import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.Status;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.protocol.Reasons;
import io.rhizome.node.serving.dispatch.Forwarder.Failures;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Classifies the failure of a call to a peer. Tracks whether the call reached a connection, because
 * only then can the peer have received the request.
 */
class PeerFailures extends ClientStreamTracer.Factory {
  private static final Logger log = LoggerFactory.getLogger(PeerFailures.class);

  private volatile boolean sent;
  private volatile boolean answering;
  private volatile @Nullable ErrorResponse response;

  @Override
  public ClientStreamTracer newClientStreamTracer(
      ClientStreamTracer.StreamInfo info, Metadata headers) {
    return new Tracer();
  }

  /** Records that the request headers were sent. */
  class Tracer extends ClientStreamTracer {
    @Override
    public void outboundHeaders() {
      sent = true;
    }

    @Override
    public void inboundHeaders() {
      answering = true;
    }
  }

  /** Keeps the response of the peer's engine for the failure that follows it. */
  void onEngineError(ErrorResponse engineResponse) {
    response = engineResponse;
  }

  void reportFailure(Status status, Metadata trailers, Failures result) {
    HopReport report = report(trailers);
    String description = status.getDescription() == null ? "" : status.getDescription();
    Set<Reason> reasons = Reasons.of(status, trailers);
    if (report != null) {
      ErrorCode code = ErrorCode.ofPeer(report.outcome(), status.getCode());
      result.onFailure(
          new ServingError(code, description, report.retryNanos(), response, reasons), report);
    } else if (reasons.contains(Reason.MEMORY_FULL)) {
      result.onFailure(new ServingError(ErrorCode.OVERLOADED, description).because(reasons), null);
    } else if (status.getCode() == Status.Code.RESOURCE_EXHAUSTED) {
      result.onFailure(tooLarge(description), null);
    } else {
      // The peer sent no report, so only the transport's status is known.
      result.onBroken(describe(status), sent);
    }
  }

  /** Returns the error for a message that this node or the peer refused because of its size. */
  private ServingError tooLarge(String description) {
    return answering
        ? new ServingError(
            ErrorCode.TOO_LARGE,
            "the answer is too large for a node on its way: %s; call the model's holder, or give all nodes its RHIZOME_HEAP and memory"
                .formatted(description))
        : new ServingError(
                ErrorCode.TOO_LARGE,
                "the request is too large for the next node: %s; give all nodes the same request.maxBytes and enough memory"
                    .formatted(description))
            .because(Set.of(Reason.INPUT_TOO_LONG));
  }

  private static String describe(Status status) {
    Throwable cause = status.getCause();
    String why = cause == null ? null : cause.getMessage();
    return status.getCode() + ": " + (why != null ? why : status.getDescription());
  }

  static @Nullable HopReport report(Metadata trailers) {
    byte[] value = trailers.get(HopReport.KEY);
    if (value == null) {
      return null;
    }
    try {
      return HopReport.decode(value);
    } catch (MalformedException e) {
      log.warn("a peer sent a report that cannot be read: {}", e.getMessage());
      return null;
    }
  }
}
