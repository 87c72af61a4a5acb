// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.rhizome.node.policy.raft.guards.RaftDispatcher;
import io.rhizome.node.policy.raft.guards.RaftInterceptor;
import io.rhizome.node.policy.raft.guards.RaftRpc;
import io.rhizome.node.policy.time.LastConfirmed;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks when this voter was last up to date with a leader, and when each peer last acknowledged
 * it.
 */
final class ContactTracker implements RaftInterceptor {
  private final LongSupplier nanoTime;
  private final Map<MemberId, Long> followedNanos = new ConcurrentHashMap<>();
  private final LastConfirmed led = new LastConfirmed();
  private volatile @Nullable MemberId lastLeader;

  ContactTracker(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** The time since this follower had all that was committed; MAX_VALUE for never. */
  long sinceLedNanos() {
    return led.ageNanos(nanoTime.getAsLong());
  }

  /** Returns the leader of the last successful append. */
  @Nullable MemberId lastLeader() {
    return lastLeader;
  }

  /**
   * Returns the time since a majority last acknowledged this node as leader, even if it has stepped
   * down.
   *
   * @param others the other voters
   */
  long sinceMajorityNanos(Collection<MemberId> others) {
    int needed = (others.size() + 1) / 2;
    if (needed == 0) {
      return 0;
    }
    long now = nanoTime.getAsLong();
    return others.stream()
        .map(followedNanos::get)
        .mapToLong(at -> at == null ? Long.MAX_VALUE : Math.max(0, now - at))
        .sorted()
        .skip(needed - 1)
        .findFirst()
        .orElse(Long.MAX_VALUE);
  }

  /** Records that a voter acknowledged an append that this leader sent at the given time. */
  void onFollowed(MemberId voter, long sentNanos) {
    followedNanos.merge(voter, sentNanos, (one, other) -> other - one > 0 ? other : one);
  }

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onSend(RaftRpc.APPEND, this::sendAppend);
    dispatcher.onReceive(RaftRpc.APPEND, this::receiveAppend);
  }

  private CompletableFuture<AppendResponse> sendAppend(
      MemberId to, AppendRequest request, Next<AppendRequest, AppendResponse> next) {
    long sent = nanoTime.getAsLong();
    return next.apply(request)
        .whenComplete((response, error) -> {
          if (error == null
              && response.status() == RaftResponse.Status.OK
              && response.term() <= request.term()) {
            onFollowed(to, sent);
          }
        });
  }

  private CompletableFuture<AppendResponse> receiveAppend(
      AppendRequest request, Next<AppendRequest, AppendResponse> next) {
    long receivedNanos = nanoTime.getAsLong();
    return next.apply(request)
        .whenComplete((response, error) -> {
          if (error == null && response.succeeded()) {
            lastLeader = request.leader();
            led.onVersion(response.lastLogIndex());
            led.onNewest(request.commitIndex(), receivedNanos);
          }
        });
  }
}
