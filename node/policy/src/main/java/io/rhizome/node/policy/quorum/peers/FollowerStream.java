// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.FollowPolicyResponse;
import io.rhizome.mesh.v1.Newest;
import io.rhizome.mesh.v1.Voters;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Streams policy to one follower. Respects flow control and buffers nothing. Thread-safe. */
final class FollowerStream {
  private static final long CURRENT_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final PolicyStore store;
  private final VotingEpoch epoch;
  private final ServerCallStreamObserver<FollowPolicyResponse> follower;
  private final Supplier<FeedHeartbeat> pace;
  private final FollowerCursor cursor;
  private FeedHeartbeat announced = FeedHeartbeat.USUAL;
  private long announcedVersion;
  private int quietSeconds;

  private @Nullable Voters sentVoters;
  private boolean closed;

  FollowerStream(
      PolicyStore store,
      VotingEpoch epoch,
      FollowerCursor cursor,
      Supplier<FeedHeartbeat> pace,
      ServerCallStreamObserver<FollowPolicyResponse> follower) {
    this.store = store;
    this.epoch = epoch;
    this.cursor = cursor;
    this.pace = pace;
    this.follower = follower;
  }

  /** Starts streaming. {@code ended} runs when the call closes. */
  void start(Runnable ended) {
    Runnable stop = store.watch(cursor.sent(), PolicyWatcher.onChange(this::send));
    Runnable close =
        () -> {
          end();
          stop.run();
          ended.run();
        };
    follower.setOnCancelHandler(close);
    follower.setOnCloseHandler(close);
    follower.setOnReadyHandler(this::send);
    send();
  }

  /** Sends missing updates while the call is ready. */
  synchronized void send() {
    if (closed || follower.isCancelled()) {
      return;
    }
    byte[] statement = epoch.epochs().encoded();
    PolicyStatus status = store.status();
    // Checked last, so that the status read above belongs to the statement's epoch.
    if (status.role() == PolicyStatus.Role.FOLLOWER || epoch.isSuperseded()) {
      fail("the node is no longer a voter");
      return;
    }
    Voters voters = voters(status, statement);
    // A change may limit the age of policy, so it must not find the follower's policy old.
    boolean confirmsChange = !announced.equals(FeedHeartbeat.USUAL);
    // A follower that knows where a run of records ends shows none of the states on the way.
    boolean beginsRun = status.version() - cursor.sent() > 1;
    boolean announces =
        (confirmsChange || beginsRun)
            && announcedVersion < status.version()
            && !cursor.lacksOnlyBlanks(store.image());
    if (follower.isReady() && (announces || !voters.equals(sentVoters))) {
      sentVoters = voters;
      announced = pace.get();
      announcedVersion = status.version();
      quietSeconds = 0;
      follower.onNext(
          FollowPolicyResponse.newBuilder().setVoters(withNewest(voters, status)).build());
    }
    while (follower.isReady() && sendNext(store.image())) {}
  }

  /**
   * Call every second. When it is due, resends the voter set as a heartbeat, from which the
   * follower derives its policy's age.
   */
  synchronized void sendHeartbeat() {
    if (++quietSeconds >= Math.min(announced.seconds(), pace.get().seconds())) {
      sentVoters = null;
    }
    send();
  }

  /** Ends the stream, so that the follower turns to another voter. */
  synchronized void fail(String why) {
    if (!closed && !follower.isCancelled()) {
      closed = true;
      follower.onError(Status.UNAVAILABLE.withDescription(why).asRuntimeException());
    }
  }

  private synchronized void end() {
    closed = true;
  }

  /** Returns false if the follower is up to date. */
  private boolean sendNext(PolicyImage image) {
    Optional<FollowPolicyResponse> next = cursor.next(image, announcedVersion);
    next.ifPresent(follower::onNext);
    return next.isPresent();
  }

  private static Voters voters(PolicyStatus status, byte[] epoch) {
    Voters.Builder voters =
        Voters.newBuilder()
            .setCurrent(status.ageNanos() < CURRENT_NANOS)
            .setEpoch(ByteString.copyFrom(epoch))
            .setLeadsIn(status.role() == PolicyStatus.Role.LEADER ? status.term() : 0);
    for (NodeId voter : status.voters()) {
      voters.addVoters(ByteString.copyFrom(voter.bytes()));
    }
    return voters.build();
  }

  private Voters withNewest(Voters voters, PolicyStatus status) {
    if (status.ageNanos() == Long.MAX_VALUE) {
      return voters;
    }
    return voters.toBuilder()
        .setNewest(
            Newest.newBuilder()
                .setVersion(status.version())
                .setNextWithinMillis(announced.nextWithin().toMillis())
                .setAgeMillis(TimeUnit.NANOSECONDS.toMillis(status.ageNanos())))
        .build();
  }
}
