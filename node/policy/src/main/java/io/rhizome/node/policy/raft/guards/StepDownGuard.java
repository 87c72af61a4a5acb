// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.guards;

import io.atomix.protocols.raft.protocol.AppendRequest;
import io.atomix.protocols.raft.protocol.ConfigureRequest;
import java.util.List;

/**
 * Makes a leader step down on a configure request from a later term. Atomix adopts the term and
 * keeps leading. The guard first delivers an empty append of that term, which makes it a follower.
 */
public final class StepDownGuard implements RaftInterceptor {
  @Override
  public void install(RaftDispatcher dispatcher) {
    var append = dispatcher.remainingChain(RaftRpc.APPEND);
    dispatcher.onReceive(
        RaftRpc.CONFIGURE,
        (request, next) -> append.apply(empty(request)).thenCompose(_ -> next.apply(request)));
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
