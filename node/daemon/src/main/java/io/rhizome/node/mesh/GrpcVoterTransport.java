// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.ConnectivityState;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.InviteRequest;
import io.rhizome.mesh.v1.InviteResponse;
import io.rhizome.mesh.v1.RaftRequest;
import io.rhizome.mesh.v1.RaftResponse;
import io.rhizome.mesh.v1.RaftServiceGrpc;
import io.rhizome.node.policy.raft.VoterTransport;
import java.net.ConnectException;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends Raft messages over {@link MeshChannels}, as the client of {@link RaftService}. */
public final class GrpcVoterTransport implements VoterTransport {
  private static final Logger log = LoggerFactory.getLogger(GrpcVoterTransport.class);
  private static final long INVITE_SECONDS = 5;

  private final MeshChannels channels;
  private volatile @Nullable Handler handler;

  public GrpcVoterTransport(MeshChannels channels) {
    this.channels = channels;
  }

  @Override
  public CompletionStage<byte[]> call(NodeId to, String subject, byte[] body, long timeoutNanos) {
    ManagedChannel channel = channels.to(to);
    if (channel == null) {
      return CompletableFuture.failedFuture(
          new ConnectException("node " + to.shortName() + " is not a usable member"));
    }
    RaftRequest request =
        RaftRequest.newBuilder()
            .setSubject(subject)
            .setBody(UnsafeByteOperations.unsafeWrap(body))
            .build();
    CallObserver answer = new CallObserver();
    // The call may outlive the gRPC context that triggered it.
    Context.ROOT.run(
        () ->
            RaftServiceGrpc.newStub(channel)
                .withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS)
                .call(request, answer));
    return answer.body;
  }

  /** Invites a node to join the voters. Does not retry; success shows in the voter set. */
  public void invite(NodeId node, SortedSet<NodeId> voters) {
    ManagedChannel channel = channels.to(node);
    if (channel == null) {
      return;
    }
    InviteRequest.Builder request = InviteRequest.newBuilder();
    voters.forEach(voter -> request.addVoters(ByteString.copyFrom(voter.bytes())));
    Context.ROOT.run(
        () ->
            RaftServiceGrpc.newStub(channel)
                .withDeadlineAfter(INVITE_SECONDS, TimeUnit.SECONDS)
                .invite(request.build(), new InviteObserver(node)));
  }

  @Override
  public void serve(Handler served) {
    handler = served;
  }

  /** Passes an inbound call to the handler. Fails if this node is not a voter. */
  CompletionStage<byte[]> received(NodeId from, String subject, byte[] body) {
    Handler serving = handler;
    if (serving == null) {
      return CompletableFuture.failedFuture(new ConnectException("this node has no vote"));
    }
    // The sender is up, so calls to it can skip the reconnect backoff.
    ManagedChannel back = channels.to(from);
    if (back != null && back.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
      back.resetConnectBackoff();
    }
    return serving.handle(from, subject, body);
  }

  /** The answer to an invitation. */
  private record InviteObserver(NodeId node) implements StreamObserver<InviteResponse> {
    @Override
    public void onNext(InviteResponse response) {}

    @Override
    public void onError(Throwable error) {
      log.warn(
          "node {} did not accept the voter invitation: {}", node.shortName(), error.getMessage());
    }

    @Override
    public void onCompleted() {}
  }

  /** The answer to one call. */
  private static final class CallObserver implements StreamObserver<RaftResponse> {
    final CompletableFuture<byte[]> body = new CompletableFuture<>();

    @Override
    public void onNext(RaftResponse response) {
      body.complete(response.getBody().toByteArray());
    }

    @Override
    public void onError(Throwable error) {
      Status status = Status.fromThrowable(error);
      body.completeExceptionally(
          status.getCode() == Status.Code.DEADLINE_EXCEEDED
              ? new TimeoutException(status.getDescription())
              : new ConnectException(status.getCode() + ": " + status.getDescription()));
    }

    @Override
    public void onCompleted() {
      body.completeExceptionally(
          new ConnectException("the peer closed the call without a response"));
    }
  }
}
