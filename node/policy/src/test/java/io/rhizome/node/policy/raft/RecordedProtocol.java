// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.AppendResponse;
import io.atomix.protocols.raft.protocol.RaftResponse;
import io.atomix.protocols.raft.protocol.RaftServerProtocol;
import io.rhizome.node.policy.raft.guards.RaftDispatcher;
import io.rhizome.node.policy.raft.guards.RaftInterceptor;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Replaces the wire in tests of interceptors: records outbound appends and injects inbound ones.
 */
public final class RecordedProtocol {
  final List<AppendRequest> appended = new ArrayList<>();
  private final RaftDispatcher dispatcher =
      new RaftDispatcher((to, subject, request) -> {
        AppendRequest append = (AppendRequest) request;
        appended.add(append);
        return CompletableFuture.completedFuture(success(append));
      });

  RaftServerProtocol with(RaftInterceptor interceptor) {
    interceptor.install(dispatcher);
    return dispatcher.protocol();
  }

  CompletableFuture<AppendResponse> receive(AppendRequest request) {
    return dispatcher.receive("append", request).thenApply(AppendResponse.class::cast);
  }

  public static AppendResponse success(AppendRequest request) {
    return AppendResponse.builder()
        .withStatus(RaftResponse.Status.OK)
        .withTerm(request.term())
        .withSucceeded(true)
        .withLastLogIndex(request.prevLogIndex() + request.entries().size())
        .build();
  }
}
