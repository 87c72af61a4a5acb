// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.port.GossipConfig;
import io.rhizome.mesh.v1.FollowPolicyRequest;
import io.rhizome.mesh.v1.FollowPolicyResponse;
import io.rhizome.mesh.v1.GetResourceRequest;
import io.rhizome.mesh.v1.GetResourceResponse;
import io.rhizome.mesh.v1.PolicyFeedServiceGrpc;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStatus.Role;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.ExcerptIndex;
import io.rhizome.node.policy.resources.PolicyErrors;
import io.rhizome.v1.ProposeRequest;
import io.rhizome.v1.ProposeResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/** Streams policy to followers and accepts their proposals, while this node is a voter. */
public final class PolicyFeedService extends PolicyFeedServiceGrpc.PolicyFeedServiceImplBase {
  private static final int MAX_FOLLOWERS = GossipConfig.defaults().maxMembers();
  private static final long REPEAT_MILLIS = 1_000;

  private final NodeId self;
  private final PolicyStore store;
  private final VotingEpoch epoch;
  private final Function<NodeId, FeedHeartbeat> pace;
  private final Predicate<NodeId> atLeaf;
  private final Function<PolicyImage, Optional<ExcerptIndex>> indexes;
  private final FollowerStreams streams = new FollowerStreams(MAX_FOLLOWERS);

  /**
   * Creates the service.
   *
   * @param epoch the epoch in which this node votes
   * @param pace gives the pace of a follower that takes rare heartbeats
   * @param atLeaf tests whether a follower needs only an excerpt
   * @param indexes gives what cuts excerpts without far nodes, if the policy allows them
   * @param thread sends the heartbeats; the caller shuts it down
   */
  public PolicyFeedService(
      NodeId self,
      PolicyStore store,
      VotingEpoch epoch,
      Function<NodeId, FeedHeartbeat> pace,
      Predicate<NodeId> atLeaf,
      Function<PolicyImage, Optional<ExcerptIndex>> indexes,
      ScheduledExecutorService thread) {
    this.indexes = indexes;
    this.self = self;
    this.store = store;
    this.epoch = epoch;
    this.pace = pace;
    this.atLeaf = atLeaf;
    var _ =
        thread.scheduleWithFixedDelay(
            streams::sendHeartbeats, REPEAT_MILLIS, REPEAT_MILLIS, TimeUnit.MILLISECONDS);
  }

  @Override
  public void follow(FollowPolicyRequest request, StreamObserver<FollowPolicyResponse> observer) {
    Epochs.Standing standing = epoch.epochs().learnEpoch(request.getEpoch().toByteArray());
    if (store.status().role() == Role.FOLLOWER || epoch.isSuperseded()) {
      observer.onError(PolicyErrors.noVote(self));
      return;
    }
    if (standing == Epochs.Standing.UNPROVEN) {
      observer.onError(
          Status.PERMISSION_DENIED
              .withDescription("no operator of this mesh signed your epoch")
              .asRuntimeException());
      return;
    }
    NodeId follower = CallingPeer.KEY.get();
    FollowerStream stream =
        new FollowerStream(
            store,
            epoch,
            new FollowerCursor(follower, request, () -> atLeaf.test(follower), indexes),
            () -> pace.apply(follower),
            (ServerCallStreamObserver<FollowPolicyResponse>) observer);
    if (!streams.add(stream)) {
      observer.onError(
          Status.UNAVAILABLE
              .withDescription("this voter has too many followers, or is stopping")
              .asRuntimeException());
      return;
    }
    stream.start(() -> streams.remove(stream));
  }

  @Override
  public void propose(ProposeRequest request, StreamObserver<ProposeResponse> observer) {
    if (store.status().role() == Role.FOLLOWER || epoch.isSuperseded()) {
      observer.onError(PolicyErrors.noVote(self));
      return;
    }
    ProposalResponder.answer(store, proposal -> {}, request, observer);
  }

  @Override
  public void getResource(
      GetResourceRequest request, StreamObserver<GetResourceResponse> observer) {
    if (store.status().role() == Role.FOLLOWER || epoch.isSuperseded()) {
      observer.onError(PolicyErrors.noVote(self));
      return;
    }
    ResourceKey key;
    try {
      key = new ResourceKey(request.getKind(), request.getName());
    } catch (IllegalArgumentException e) {
      observer.onError(
          Status.INVALID_ARGUMENT
              .withDescription("kind, name: no resource can have these")
              .asRuntimeException());
      return;
    }
    PolicySnapshot found = PolicySnapshot.EMPTY.with(key, store.snapshot().resources().get(key));
    observer.onNext(
        GetResourceResponse.newBuilder()
            .setImage(ByteString.copyFrom(PolicyCodec.encode(new PolicyImage(found, List.of()))))
            .build());
    observer.onCompleted();
  }

  /** Ends the followers' streams, for which a stopping node would otherwise wait. */
  public void drain() {
    streams.close();
  }
}
