// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.FollowPolicyRequest;
import io.rhizome.mesh.v1.FollowPolicyResponse;
import io.rhizome.mesh.v1.GetResourceRequest;
import io.rhizome.mesh.v1.PolicyFeedServiceGrpc;
import io.rhizome.mesh.v1.Voters;
import io.rhizome.node.mesh.link.LinkProfile;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicySource;
import io.rhizome.node.policy.PolicyVerifier;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.VotingRights;
import io.rhizome.node.policy.resources.PolicyErrors;
import io.rhizome.node.protocol.previous.PreviousMessages;
import io.rhizome.v1.ProposeRequest;
import io.rhizome.v1.ProposeResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reaches voters over {@link MeshChannels}, and no node that lacks the right to vote. */
public final class GrpcPolicySource implements PolicySource {
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

  private final Function<NodeId, @Nullable ManagedChannel> channels;
  private final Function<NodeId, LinkProfile> links;
  private final PeerCalls calls;
  private final Predicate<NodeId> mayVote;
  private final Epochs epochs;
  private final PolicyVerifier verifier;
  private final Executor threads;

  /**
   * Creates the source.
   *
   * @param epochs used to reject voters of an older epoch
   * @param threads processes responses, which may block
   */
  public GrpcPolicySource(
      MeshChannels channels,
      Predicate<NodeId> mayVote,
      Epochs epochs,
      PolicyVerifier verifier,
      Executor threads) {
    this(channels::to, channels.links()::to, mayVote, epochs, verifier, threads);
  }

  /** Creates a source whose {@code channels} function returns null for an unreachable node. */
  GrpcPolicySource(
      Function<NodeId, @Nullable ManagedChannel> channels,
      Function<NodeId, LinkProfile> links,
      Predicate<NodeId> mayVote,
      Epochs epochs,
      PolicyVerifier verifier,
      Executor threads) {
    this.mayVote = mayVote;
    this.channels = channels;
    this.links = links;
    this.calls = new PeerCalls(node -> mayVote.test(node) ? channels.apply(node) : null);
    this.epochs = epochs;
    this.verifier = verifier;
    this.threads = threads;
  }

  @Override
  public PolicyVerifier verifier() {
    return verifier;
  }

  @Override
  public Runnable follow(NodeId voter, long after, Listener listener) {
    return stream(voter, PreviousMessages.followPolicyRequest().setAfter(after), listener);
  }

  @Override
  public Runnable followExcerpt(
      NodeId voter, long after, PolicySnapshot held, long awaited, Listener listener) {
    return stream(
        voter,
        PreviousMessages.followPolicyRequest()
            .setAfter(after)
            .setTakesExcerpt(true)
            .setHasExcerpt(held.isExcerpt())
            .setLacksFarNodes(held.lacksFarNodes())
            .setMarksHash(held.hashMarks())
            .setAwaited(awaited),
        listener);
  }

  private Runnable stream(NodeId voter, FollowPolicyRequest.Builder wanted, Listener listener) {
    if (!mayVote.test(voter)) {
      listener.onEnd(VotingRights.refusal(voter));
      return () -> {};
    }
    ManagedChannel channel = channels.apply(voter);
    if (channel == null) {
      listener.onEnd("the node is not a usable member");
      return () -> {};
    }
    Receiver receiver = new Receiver(voter, listener);
    FollowPolicyRequest request = wanted.setEpoch(ByteString.copyFrom(epochs.encoded())).build();
    CallOptions options =
        PeerCalls.standing()
            .withExecutor(threads)
            .withMaxInboundMessageSize(PolicyLimits.MAX_IMAGE_BYTES);
    Context.ROOT.run(() ->
        ClientCalls.asyncServerStreamingCall(
            channel.newCall(PolicyFeedServiceGrpc.getFollowMethod(), options), request, receiver));
    return receiver::cancel;
  }

  @Override
  public Duration allow(NodeId voter, Duration onLan) {
    return links.apply(voter).allow(onLan);
  }

  @Override
  public CompletionStage<Long> propose(NodeId voter, Proposal proposal) {
    ProposeRequest request =
        ProposeRequest.newBuilder()
            .setProposal(ByteString.copyFrom(PolicyCodec.encode(proposal)))
            .build();
    return PeerCalls.convert(
        calls.call(
            voter,
            PolicyFeedServiceGrpc.getProposeMethod(),
            request,
            PeerCalls.within(CALL_TIMEOUT).withExecutor(threads)),
        ProposeResponse::getVersion,
        PolicyErrors::fromStatus);
  }

  @Override
  public CompletionStage<Optional<Resource>> get(NodeId voter, ResourceKey key) {
    return PeerCalls.convert(
        calls.call(
            voter,
            PolicyFeedServiceGrpc.getGetResourceMethod(),
            GetResourceRequest.newBuilder().setKind(key.kind()).setName(key.name()).build(),
            PeerCalls.within(CALL_TIMEOUT).withExecutor(threads)),
        answer ->
            PolicyCodec.image(answer.getImage().toByteArray())
                .snapshot()
                .get(key.kind(), key.name()),
        PolicyErrors::fromStatus);
  }

  /** Receives one voter's policy feed. */
  private final class Receiver
      implements ClientResponseObserver<FollowPolicyRequest, FollowPolicyResponse> {
    private final NodeId voter;
    private final Listener listener;
    private volatile @Nullable ClientCallStreamObserver<FollowPolicyRequest> call;

    Receiver(NodeId voter, Listener listener) {
      this.voter = voter;
      this.listener = listener;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<FollowPolicyRequest> started) {
      call = started;
    }

    void cancel() {
      ClientCallStreamObserver<FollowPolicyRequest> running = call;
      if (running != null) {
        running.cancel("another voter is followed", null);
      }
    }

    @Override
    public void onNext(FollowPolicyResponse response) {
      if (!mayVote.test(voter)) {
        cancel();
        listener.onEnd(VotingRights.refusal(voter));
        return;
      }
      try {
        switch (response.getNewsCase()) {
          case VOTERS -> onVoting(response.getVoters());
          case IMAGE -> listener.onImage(PolicyCodec.image(response.getImage().toByteArray()));
          case RECORD ->
              listener.onRecord(
                  PolicyCodec.record(response.getRecord().toByteArray()),
                  Bytes.of(response.getDigest().toByteArray()));
          case NEWS_NOT_SET -> listener.onDigest(Bytes.of(response.getDigest().toByteArray()));
        }
      } catch (IllegalArgumentException e) {
        cancel();
        listener.onEnd("the peer sent a malformed response: " + e.getMessage());
      }
    }

    private void onVoting(Voters voters) {
      if (epochs.learnEpoch(voters.getEpoch().toByteArray()) == Epochs.Standing.SAME) {
        listener.onVoting(
            new Voting(voters(voters), voters.getCurrent(), voters.getLeadsIn(), newest(voters)));
      } else {
        cancel();
        listener.onEnd("the voter's epoch is superseded or not signed by an operator");
      }
    }

    private static @Nullable Newest newest(Voters voters) {
      return voters.hasNewest()
          ? new Newest(
              voters.getNewest().getVersion(),
              TimeUnit.MILLISECONDS.toNanos(voters.getNewest().getAgeMillis()),
              TimeUnit.MILLISECONDS.toNanos(voters.getNewest().getNextWithinMillis()))
          : null;
    }

    private static List<NodeId> voters(Voters voters) {
      return voters.getVotersList().stream().map(id -> NodeId.of(id.toByteArray())).toList();
    }

    @Override
    public void onError(Throwable error) {
      listener.onEnd(String.valueOf(error.getMessage()));
    }

    @Override
    public void onCompleted() {
      listener.onEnd("the voter closed the stream");
    }
  }
}
