// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.InviteRequest;
import io.rhizome.mesh.v1.InviteResponse;
import io.rhizome.mesh.v1.RaftRequest;
import io.rhizome.mesh.v1.RaftResponse;
import io.rhizome.mesh.v1.RaftServiceGrpc;
import io.rhizome.node.mesh.transport.CallingPeer;
import java.util.List;
import java.util.function.BiPredicate;

/**
 * Receives Raft messages and voter invitations. Callers are identified by TLS, never by message
 * fields.
 */
public final class RaftService extends RaftServiceGrpc.RaftServiceImplBase {
  private final GrpcVoterTransport transport;
  private final BiPredicate<NodeId, List<NodeId>> invited;

  /**
   * Creates a service that passes calls to the transport's handler.
   *
   * @param invited receives the inviter and the voters; returns false if that node may not invite
   */
  public RaftService(GrpcVoterTransport transport, BiPredicate<NodeId, List<NodeId>> invited) {
    this.transport = transport;
    this.invited = invited;
  }

  @Override
  public void call(RaftRequest request, StreamObserver<RaftResponse> observer) {
    var _ =
        transport
            .received(CallingPeer.KEY.get(), request.getSubject(), request.getBody().toByteArray())
            .whenComplete((body, failure) -> {
              if (failure != null) {
                observer.onError(
                    Status.UNAVAILABLE.withDescription(failure.getMessage()).asRuntimeException());
              } else {
                observer.onNext(
                    RaftResponse.newBuilder()
                        .setBody(UnsafeByteOperations.unsafeWrap(body))
                        .build());
                observer.onCompleted();
              }
            });
  }

  @Override
  public void invite(InviteRequest request, StreamObserver<InviteResponse> observer) {
    NodeId from = CallingPeer.KEY.get();
    List<NodeId> voters;
    try {
      voters = request.getVotersList().stream().map(id -> NodeId.of(id.toByteArray())).toList();
    } catch (IllegalArgumentException e) {
      observer.onError(
          Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException());
      return;
    }
    if (!transport.mayVote(from) || !invited.test(from, voters)) {
      observer.onError(
          Status.PERMISSION_DENIED
              .withDescription(
                  "node "
                      + from.shortName()
                      + " is not a known voter, or the invited node may not vote")
              .asRuntimeException());
      return;
    }
    observer.onNext(InviteResponse.getDefaultInstance());
    observer.onCompleted();
  }
}
