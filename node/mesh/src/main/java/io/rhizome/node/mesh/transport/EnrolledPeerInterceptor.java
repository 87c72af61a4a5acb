// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.identity.EnrolledMembers;

/**
 * Accepts calls only from enrolled nodes. If the caller is revoked during a call, the call is
 * closed at the next outbound message.
 */
public final class EnrolledPeerInterceptor implements ServerInterceptor {
  private final EnrolledMembers enrolled;

  public EnrolledPeerInterceptor(EnrolledMembers enrolled) {
    this.enrolled = enrolled;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    NodeId caller = PeerIdentity.of(call);
    if (enrolled.isNode(caller)) {
      return next.startCall(new StillEnrolled<>(call, caller), headers);
    }
    call.close(refusal(caller), new Metadata());
    return new ServerCall.Listener<>() {};
  }

  /** Checks the caller's enrollment before each outbound message. */
  private final class StillEnrolled<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private final NodeId caller;
    private boolean closed;

    StillEnrolled(ServerCall<Q, R> call, NodeId caller) {
      super(call);
      this.caller = caller;
    }

    @Override
    public void sendMessage(R message) {
      if (enrolled.isNode(caller)) {
        super.sendMessage(message);
      } else if (!closed) {
        closed = true;
        super.close(refusal(caller), new Metadata());
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!closed) {
        closed = true;
        super.close(status, trailers);
      }
    }
  }

  public static Status refusal(NodeId caller) {
    return Status.PERMISSION_DENIED.withDescription(
        "node %s is not enrolled in this mesh; it may join with a token"
            .formatted(caller.shortName()));
  }
}
