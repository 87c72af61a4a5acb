// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.guards;

import io.atomix.cluster.MemberId;
import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Commits entries whose acknowledgement was lost. Atomix updates the match index on the next
 * heartbeat, but advances the commit index only on responses to entries. The last entries would
 * stay uncommitted until the next write, and a configuration change, which blocks its successors,
 * forever. The guard turns that heartbeat's response into a rejection, so the leader harmlessly
 * resends the entries.
 */
public final class LostResponseGuard implements RaftInterceptor {
  private final Map<MemberId, Unanswered> unanswered = new ConcurrentHashMap<>();

  /** Entries after an index that were sent in a term and not acknowledged. */
  private record Unanswered(long term, long after) {}

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onSend(RaftRpc.APPEND, this::sendAppend);
  }

  private CompletableFuture<AppendResponse> sendAppend(
      MemberId to, AppendRequest request, Next<AppendRequest, AppendResponse> next) {
    return next.apply(request)
        .whenComplete((response, error) -> recordFailure(to, request, error))
        .thenApply(response -> rewriteResponse(to, request, response));
  }

  private void recordFailure(MemberId to, AppendRequest request, @Nullable Throwable error) {
    if (error != null && !request.entries().isEmpty()) {
      Unanswered sent = new Unanswered(request.term(), request.prevLogIndex());
      unanswered.merge(to, sent, LostResponseGuard::earlier);
    }
  }

  private static Unanswered earlier(Unanswered one, Unanswered other) {
    if (one.term() != other.term()) {
      return one.term() > other.term() ? one : other;
    }
    return one.after() <= other.after() ? one : other;
  }

  private AppendResponse rewriteResponse(
      MemberId to, AppendRequest request, AppendResponse response) {
    if (response.status() != RaftResponse.Status.OK || !response.succeeded()) {
      return response; // Atomix resends the missing entries.
    }
    Unanswered sent = unanswered.remove(to);
    if (sent == null || sent.term() != request.term() || !request.entries().isEmpty()) {
      return response;
    }
    return sent.after() < response.lastLogIndex() ? rejectAfter(response, sent.after()) : response;
  }

  private static AppendResponse rejectAfter(AppendResponse response, long after) {
    return AppendResponse.builder()
        .withStatus(RaftResponse.Status.OK)
        .withTerm(response.term())
        .withSucceeded(false)
        .withLastLogIndex(after)
        .build();
  }
}
