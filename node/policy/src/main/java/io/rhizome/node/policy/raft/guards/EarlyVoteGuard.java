// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.guards;

import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.PollRequest;
import io.atomix.protocols.raft.protocol.PollResponse;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.protocol.VoteResponse;
import io.atomix.protocols.raft.roles.ActiveRole;
import io.atomix.protocols.raft.storage.system.Configuration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Lets a joining node vote before it learns of its promotion. The leader counts the node as soon as
 * the promotion is in its own log. If that message is lost and the leader steps down, Atomix makes
 * the node reject every candidate, and two voters never elect a leader again. In Raft, servers vote
 * regardless of their own configuration (Ongaro and Ousterhout 2014, section 6); only candidates
 * that count the node ask it.
 *
 * <p>The node does not vote before a leader has accepted its join. A voter that lost its disk must
 * wait until a majority without it has everything that it acknowledged, and a leader accepts no
 * join earlier.
 */
public final class EarlyVoteGuard implements RaftInterceptor {
  private volatile @Nullable RaftContext raft;

  /** Attaches the server, which is created after its interceptors. */
  public void attach(RaftContext guarded) {
    raft = guarded;
  }

  /** Returns whether a leader accepted this node's join, in this or an earlier run. */
  public boolean mayBeCounted() {
    RaftContext guarded = raft;
    Configuration known = guarded == null ? null : guarded.getCluster().getConfiguration();
    return known != null && known.index() > 0;
  }

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onReceive(RaftRpc.POLL, this::receivePoll);
    dispatcher.onReceive(RaftRpc.VOTE, this::receiveVote);
  }

  private CompletableFuture<PollResponse> receivePoll(
      PollRequest request, Next<PollRequest, PollResponse> next) {
    return answer(request, next, Joining::onPoll);
  }

  private CompletableFuture<VoteResponse> receiveVote(
      VoteRequest request, Next<VoteRequest, VoteResponse> next) {
    return answer(request, next, Joining::vote);
  }

  private <Q, R> CompletableFuture<R> answer(
      Q request, Next<Q, R> next, BiFunction<Joining, Q, CompletableFuture<R>> early) {
    RaftContext guarded = raft;
    if (guarded == null) {
      return next.apply(request);
    }
    return CompletableFuture.completedFuture(request)
        .thenComposeAsync(
            asked ->
                guarded.getRole() == RaftServer.Role.PROMOTABLE && mayBeCounted()
                    ? early.apply(new Joining(guarded), asked)
                    : next.apply(asked),
            guarded.getThreadContext());
  }

  /** Handles polls and votes like an active member. The server never enters this role. */
  private static final class Joining extends ActiveRole {
    Joining(RaftContext raft) {
      super(raft);
    }

    @Override
    public RaftServer.Role role() {
      return RaftServer.Role.PROMOTABLE;
    }

    /** Votes like {@link #onVote}, without a role transition. */
    CompletableFuture<VoteResponse> vote(VoteRequest request) {
      var _ = updateTermAndLeader(request.term(), null);
      return CompletableFuture.completedFuture(handleVote(request));
    }
  }
}
