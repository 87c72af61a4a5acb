// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import java.util.List;

/**
 * Guard: a leader that hears of a later term in a configure request steps down. Atomix takes the
 * term and goes on leading in it. An empty append of that term, first, makes it follow.
 */
final class StepDownGuard implements RaftInterceptor {
  @Override
  public void install(RaftDispatcher dispatcher) {
    var append = dispatcher.remainingChain(RaftRpc.APPEND);
    dispatcher.onReceive(
        RaftRpc.CONFIGURE,
        (request, next) -> append.apply(empty(request)).thenCompose(unused -> next.apply(request)));
  }

  private static AppendRequest empty(ConfigureRequest request) {
    return AppendRequest.builder()
        .withTerm(request.term())
        .withLeader(request.leader())
        .withPrevLogIndex(0)
        .withPrevLogTerm(0)
        .withEntries(List.of())
        .withCommitIndex(0)
        .build();
  }
}
