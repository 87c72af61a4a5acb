// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.guards;

import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps a duplicate or late append from truncating the log. If the previous entry's term is 0,
 * Atomix clears the log before writing, which would drop acknowledged entries. A leader only
 * appends within its term, so all entries acknowledged in that term are still valid.
 */
public final class LogTruncationGuard implements RaftInterceptor {
  private long term;
  private long acknowledged;

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onReceive(RaftRpc.APPEND, this::receiveAppend);
  }

  private CompletableFuture<AppendResponse> receiveAppend(
      AppendRequest request, Next<AppendRequest, AppendResponse> next) {
    long known = known(request.term());
    boolean resets = request.prevLogTerm() == 0 && !request.entries().isEmpty();
    if (resets && request.prevLogIndex() < known) {
      return CompletableFuture.completedFuture(already(request.term(), known));
    }
    return next.apply(request)
        .thenApply(response -> {
          if (response.succeeded() && !request.entries().isEmpty()) {
            acknowledged(request.term(), response.lastLogIndex());
          }
          return response;
        });
  }

  private synchronized long known(long inTerm) {
    return inTerm == term ? acknowledged : 0;
  }

  private synchronized void acknowledged(long inTerm, long index) {
    if (inTerm > term) {
      term = inTerm;
      acknowledged = index;
    } else if (inTerm == term) {
      acknowledged = Math.max(acknowledged, index);
    }
  }

  private static AppendResponse already(long term, long index) {
    return AppendResponse.builder()
        .withStatus(RaftResponse.Status.OK)
        .withTerm(term)
        .withSucceeded(true)
        .withLastLogIndex(index)
        .build();
  }
}
