// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.RaftServerProtocol;
import io.rhizome.node.policy.LastConfirmed;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Remembers when this voter last had what a leader had, and when each voter last followed it. */
final class ContactTracker extends ForwardingProtocol {
  private final LongSupplier nanoTime;
  private final Map<MemberId, Long> followedNanos = new ConcurrentHashMap<>();
  private final LastConfirmed led = new LastConfirmed();
  private volatile @Nullable MemberId lastLeader;

  ContactTracker(RaftServerProtocol next, LongSupplier nanoTime) {
    super(next);
    this.nanoTime = nanoTime;
  }

  /** The time since this follower had all that was committed; MAX_VALUE for never. */
  long sinceLedNanos() {
    return led.ageNanos(nanoTime.getAsLong());
  }

  /** Whom this follower agreed with last. */
  @Nullable MemberId lastLeader() {
    return lastLeader;
  }

  /**
   * How long ago a majority last followed this node as its leader, whether or not it still leads;
   * others are the voters besides it.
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

  @Override
  public CompletableFuture<AppendResponse> append(MemberId to, AppendRequest request) {
    long sent = nanoTime.getAsLong();
    return super.append(to, request)
        .whenComplete(
            (response, error) -> {
              if (error == null
                  && response.status() == RaftResponse.Status.OK
                  && response.term() <= request.term()) {
                followedNanos.put(to, sent);
              }
            });
  }

  @Override
  public void registerAppendHandler(
      Function<AppendRequest, CompletableFuture<AppendResponse>> handler) {
    super.registerAppendHandler(
        request -> {
          long heard = nanoTime.getAsLong();
          return handler
              .apply(request)
              .whenComplete(
                  (response, error) -> {
                    if (error == null && response.succeeded()) {
                      lastLeader = request.leader();
                      led.onVersion(response.lastLogIndex());
                      led.onNewest(request.commitIndex(), heard);
                    }
                  });
        });
  }
}
