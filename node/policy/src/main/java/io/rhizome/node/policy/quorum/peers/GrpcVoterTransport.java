// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.InviteRequest;
import io.rhizome.mesh.v1.RaftRequest;
import io.rhizome.mesh.v1.RaftServiceGrpc;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.policy.enrollment.VotingRights;
import io.rhizome.node.policy.raft.VoterTransport;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends Raft messages over {@link MeshChannels}, as the client of {@link RaftService}. No message
 * passes to or from a node without the right to vote, even if a leader has made it a member.
 */
public final class GrpcVoterTransport implements VoterTransport {
  private static final Logger log = LoggerFactory.getLogger(GrpcVoterTransport.class);
  private static final Duration INVITE_TIMEOUT = Duration.ofSeconds(5);

  private final MeshChannels channels;
  private final PeerCalls calls;
  private final Predicate<NodeId> mayVote;
  private volatile @Nullable Handler handler;

  /** Creates a transport among the nodes that pass {@code mayVote}. */
  public GrpcVoterTransport(MeshChannels channels, Predicate<NodeId> mayVote) {
    this.channels = channels;
    this.calls = channels.calls(Lane.CONTROL);
    this.mayVote = mayVote;
  }

  @Override
  public CompletionStage<byte[]> call(NodeId to, String subject, byte[] body, long timeoutNanos) {
    if (!mayVote.test(to)) {
      return refused(to);
    }
    RaftRequest request =
        RaftRequest.newBuilder()
            .setSubject(subject)
            .setBody(UnsafeByteOperations.unsafeWrap(body))
            .build();
    return PeerCalls.convert(
        calls.call(
            to,
            RaftServiceGrpc.getCallMethod(),
            request,
            PeerCalls.within(Duration.ofNanos(timeoutNanos))),
        response -> response.getBody().toByteArray(),
        GrpcVoterTransport::asRaftFailure);
  }

  private static CompletionStage<byte[]> refused(NodeId node) {
    return CompletableFuture.failedFuture(new ConnectException(VotingRights.refusal(node)));
  }

  /** Returns whether a node has the right to vote. */
  boolean mayVote(NodeId node) {
    return mayVote.test(node);
  }

  private static Throwable asRaftFailure(Throwable error) {
    if (error instanceof IOException) {
      return new ConnectException(error.getMessage());
    }
    Status status = Status.fromThrowable(error);
    return status.getCode() == Status.Code.DEADLINE_EXCEEDED
        ? new TimeoutException(status.getDescription())
        : new ConnectException(status.getCode() + ": " + status.getDescription());
  }

  /** Invites a node to join the voters. Does not retry; success shows in the voter set. */
  public void invite(NodeId node, SortedSet<NodeId> voters) {
    InviteRequest.Builder request = InviteRequest.newBuilder();
    voters.forEach(voter -> request.addVoters(ByteString.copyFrom(voter.bytes())));
    var _ =
        calls
            .call(
                node,
                RaftServiceGrpc.getInviteMethod(),
                request.build(),
                PeerCalls.within(INVITE_TIMEOUT))
            .whenComplete((response, error) -> {
              if (error instanceof StatusRuntimeException) {
                log.warn(
                    "node {} did not accept the voter invitation: {}",
                    node.shortName(),
                    error.getMessage());
              }
            });
  }

  @Override
  public Future<?> schedule(Runnable task, long delayNanos) {
    return channels.scheduleControl(task, delayNanos);
  }

  @Override
  public void serve(Handler served) {
    handler = served;
  }

  /** Passes an inbound call to the handler. Fails if this node is not a voter. */
  CompletionStage<byte[]> received(NodeId from, String subject, byte[] body) {
    if (!mayVote.test(from)) {
      return refused(from);
    }
    Handler serving = handler;
    if (serving == null) {
      return CompletableFuture.failedFuture(new ConnectException("this node has no vote"));
    }

    return serving.handle(from, subject, body);
  }
}
