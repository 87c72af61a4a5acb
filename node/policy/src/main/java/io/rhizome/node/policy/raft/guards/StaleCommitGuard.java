// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.guards;

import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps an unchecked heartbeat from committing entries. Atomix skips the log consistency check if
 * the previous entry's term is 0, as it is after the leader compacts its log. It would then apply
 * the leader's commit index to stale entries.
 */
public final class StaleCommitGuard implements RaftInterceptor {

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onReceive(RaftRpc.APPEND, this::receiveAppend);
  }

  private CompletableFuture<AppendResponse> receiveAppend(
      AppendRequest request, Next<AppendRequest, AppendResponse> next) {
    return next.apply(withoutUncheckedCommit(request));
  }

  private static AppendRequest withoutUncheckedCommit(AppendRequest request) {
    if (!request.entries().isEmpty() || request.prevLogTerm() != 0) {
      return request;
    }
    return AppendRequest.builder()
        .withTerm(request.term())
        .withLeader(request.leader())
        .withPrevLogIndex(request.prevLogIndex())
        .withPrevLogTerm(0)
        .withEntries(request.entries())
        .withCommitIndex(0)
        .build();
  }
}
