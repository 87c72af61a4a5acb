// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.guards;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.VoteRequest;
import io.atomix.protocols.raft.protocol.VoteResponse;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.raft.disk.VoteFile;
import java.util.concurrent.CompletableFuture;

/**
 * Allows one vote per term. Atomix forgets its vote whenever it finds or loses a leader. Sending a
 * vote request counts as the candidate's vote for itself.
 */
public final class DoubleVoteGuard implements RaftInterceptor {
  private final NodeId self;
  private final VoteFile votes;

  public DoubleVoteGuard(NodeId self, VoteFile votes) {
    this.self = self;
    this.votes = votes;
  }

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onSend(RaftRpc.VOTE, this::sendVote);
    dispatcher.onReceive(RaftRpc.VOTE, this::receiveVote);
  }

  private CompletableFuture<VoteResponse> sendVote(
      MemberId to, VoteRequest request, Next<VoteRequest, VoteResponse> next) {
    try {
      if (votes.claim(request.term(), self)) {
        return next.apply(request);
      }
    } catch (IllegalStateException e) {
      return CompletableFuture.failedFuture(e);
    }
    return CompletableFuture.failedFuture(
        new IllegalStateException("this node has voted in term " + request.term()));
  }

  private CompletableFuture<VoteResponse> receiveVote(
      VoteRequest request, Next<VoteRequest, VoteResponse> next) {
    return next.apply(request).thenApply(response -> rejectSecondVote(request, response));
  }

  private VoteResponse rejectSecondVote(VoteRequest request, VoteResponse response) {
    if (!response.voted() || votes.claim(request.term(), NodeId.parse(request.candidate().id()))) {
      return response;
    }
    return VoteResponse.builder()
        .withStatus(RaftResponse.Status.OK)
        .withTerm(response.term())
        .withVoted(false)
        .build();
  }
}
