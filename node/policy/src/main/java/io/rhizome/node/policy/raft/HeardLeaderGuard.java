// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.PollResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.protocol.VoteResponse;
import io.rhizome.node.policy.raft.guards.RaftDispatcher;
import io.rhizome.node.policy.raft.guards.RaftInterceptor;
import io.rhizome.node.policy.raft.guards.RaftRpc;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Refuses polls and votes for an election time-out after each message of a leader (Ongaro 2014,
 * section 4.2.3). Atomix grants them at any time, so a voter that has lost only its link to the
 * leader would depose it. A leader that {@linkplain #onResigned resigns} ends the refusal at once.
 */
final class HeardLeaderGuard implements RaftInterceptor {
  /** Keeps one voter with a long time-out from delaying the replacement of a dead leader. */
  private static final long LONGEST_NANOS = 3_000_000_000L;

  private final LongSupplier nanoTime;
  private final Supplier<Duration> election;
  private final AtomicLong resignedTerm = new AtomicLong();
  private volatile @Nullable Heard heard;

  private record Heard(MemberId leader, long term, long atNanos) {}

  HeardLeaderGuard(LongSupplier nanoTime, Supplier<Duration> election) {
    this.nanoTime = nanoTime;
    this.election = election;
  }

  /** Stops protecting the leader of that term, even if one of its messages is still under way. */
  void onResigned(long term) {
    resignedTerm.accumulateAndGet(term, Math::max);
  }

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onReceive(RaftRpc.APPEND, this::receiveAppend);
    dispatcher.onReceive(RaftRpc.POLL, this::receivePoll);
    dispatcher.onReceive(RaftRpc.VOTE, this::receiveVote);
  }

  private CompletableFuture<AppendResponse> receiveAppend(
      AppendRequest request, Next<AppendRequest, AppendResponse> next) {
    return next.apply(request)
        .thenApply(response -> {
          if (response.status() == RaftResponse.Status.OK && response.term() == request.term()) {
            heard = new Heard(request.leader(), request.term(), nanoTime.getAsLong());
          }
          return response;
        });
  }

  private CompletableFuture<PollResponse> receivePoll(
      PollRequest request, Next<PollRequest, PollResponse> next) {
    Heard leader = leaderAgainst(request.candidate());
    return leader == null
        ? next.apply(request)
        : CompletableFuture.completedFuture(
            PollResponse.builder()
                .withStatus(RaftResponse.Status.OK)
                .withTerm(leader.term())
                .withAccepted(false)
                .build());
  }

  private CompletableFuture<VoteResponse> receiveVote(
      VoteRequest request, Next<VoteRequest, VoteResponse> next) {
    Heard leader = leaderAgainst(request.candidate());
    return leader == null
        ? next.apply(request)
        : CompletableFuture.completedFuture(
            VoteResponse.builder()
                .withStatus(RaftResponse.Status.OK)
                .withTerm(leader.term())
                .withVoted(false)
                .build());
  }

  /** Returns the leader that the candidate would depose, or null. */
  private @Nullable Heard leaderAgainst(MemberId candidate) {
    Heard last = heard;
    return last != null
            && last.term() > resignedTerm.get()
            && !last.leader().equals(candidate)
            && nanoTime.getAsLong() - last.atNanos()
                < Math.min(election.get().toNanos(), LONGEST_NANOS)
        ? last
        : null;
  }
}
