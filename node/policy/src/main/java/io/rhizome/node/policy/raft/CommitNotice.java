// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.protocols.raft.RaftServer;
import io.atomix.protocols.raft.cluster.impl.RaftMemberContext;
import io.atomix.protocols.raft.impl.RaftContext;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.rhizome.node.policy.raft.guards.RaftDispatcher;
import io.rhizome.node.policy.raft.guards.RaftInterceptor;
import io.rhizome.node.policy.raft.guards.RaftRpc;
import java.util.ArrayList;
import java.util.function.Supplier;

/**
 * Tells the other voters of a committed proposal at once. Atomix leaves that to the next heartbeat,
 * for which every write at another node would wait before it is shown and answered. The notice is
 * an empty append after the committed entry, which a voter without that entry rejects.
 */
final class CommitNotice implements RaftInterceptor {
  private final Supplier<RaftContext> raft;
  private final RaftDispatcher.Sender sender;

  /**
   * Creates the interceptor.
   *
   * @param raft gives the server, which is created after its interceptors
   * @param sender bypasses the guards, which take each answer for one that Atomix will see
   */
  CommitNotice(Supplier<RaftContext> raft, RaftDispatcher.Sender sender) {
    this.sender = sender;
    this.raft = raft;
  }

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onReceive(
        RaftRpc.COMMAND,
        (request, next) ->
            next.apply(request)
                .thenApply(response -> {
                  if (response.status() == RaftResponse.Status.OK) {
                    raft.get().getThreadContext().execute(() -> send(response.index()));
                  }
                  return response;
                }));
  }

  private void send(long index) {
    RaftContext leader = raft.get();
    if (leader.getRole() != RaftServer.Role.LEADER || index > leader.getCommitIndex()) {
      return;
    }
    AppendRequest notice = emptyAppendAfter(leader, index);
    for (RaftMemberContext voter : leader.getCluster().getActiveMemberStates()) {
      var _ = sender.send(voter.getMember().memberId(), RaftRpc.APPEND.subject(), notice);
    }
  }

  /** Builds an append without entries that follows a committed entry of the leader's own term. */
  static AppendRequest emptyAppendAfter(RaftContext leader, long index) {
    return AppendRequest.builder()
        .withTerm(leader.getTerm())
        .withLeader(leader.getCluster().getMember().memberId())
        .withPrevLogIndex(index)
        .withPrevLogTerm(leader.getTerm())
        .withEntries(new ArrayList<>()) // Atomix cannot serialize List.of().
        .withCommitIndex(index)
        .build();
  }
}
