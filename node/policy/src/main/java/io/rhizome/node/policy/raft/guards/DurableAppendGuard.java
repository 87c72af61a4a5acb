// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.guards;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.rhizome.node.policy.raft.disk.LogForce;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Forces entries to disk before they count as acknowledged. Atomix acknowledges entries that are
 * only in the page cache. A follower forces before it responds. A leader forces in parallel with
 * replication (Ongaro's thesis, section 10.2.1) and sees no response until that is done. A single
 * voter forces when it applies; see {@code PolicyReplica}.
 */
public final class DurableAppendGuard implements RaftInterceptor {
  private final LogForce log;
  private final Executor afterSending;

  /**
   * Creates the guard.
   *
   * @param afterSending runs the leader's force after the calling task has finished
   */
  public DurableAppendGuard(LogForce log, Executor afterSending) {
    this.log = log;
    this.afterSending = afterSending;
  }

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onSend(RaftRpc.APPEND, this::sendAppend);
    dispatcher.onReceive(RaftRpc.APPEND, this::receiveAppend);
  }

  private CompletableFuture<AppendResponse> sendAppend(
      MemberId to, AppendRequest request, Next<AppendRequest, AppendResponse> next) {
    CompletableFuture<AppendResponse> answer = next.apply(request);
    if (request.entries().isEmpty()) {
      return answer;
    }
    return CompletableFuture.runAsync(log.throughLater(last(request)), afterSending)
        .thenCombine(answer, (forced, response) -> response);
  }

  private CompletableFuture<AppendResponse> receiveAppend(
      AppendRequest request, Next<AppendRequest, AppendResponse> next) {
    if (request.entries().isEmpty()) {
      return next.apply(request);
    }
    log.checkRoom();
    log.replacingAfter(request.prevLogIndex());
    return next.apply(request)
        .thenApply(response -> {
          if (response.succeeded()) {
            log.through(last(request));
          }
          return response;
        });
  }

  private static long last(AppendRequest request) {
    return request.prevLogIndex() + request.entries().size();
  }
}
