// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Guard: what a majority acknowledged, the leader and each follower of it have forced. Atomix
 * acknowledges what is only in the operating system's memory. A follower forces entries before it
 * acknowledges them, a leader while they are under way (Ongaro's thesis, section 10.2.1): it hears
 * of no acknowledgement before that is done. A lone voter forces when it applies, see {@link
 * PolicyReplica}.
 */
final class DurableAppendGuard implements RaftInterceptor {
  private final LogForce log;
  private final Executor afterSending;

  /**
   * A guard that forces that log.
   *
   * @param afterSending where a leader forces: runs what it is given after what called it
   */
  DurableAppendGuard(LogForce log, Executor afterSending) {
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
        .thenApply(
            response -> {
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
