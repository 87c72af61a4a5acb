// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.guards;

import io.atomix.protocols.raft.protocol.ReconfigureRequest;
import io.atomix.protocols.raft.protocol.ReconfigureResponse;
import io.atomix.protocols.raft.storage.system.Configuration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets a new leader promote a node that joined under the previous one. The node identifies its
 * configuration by index and term. A new leader resends the same configuration in its own term,
 * after which Atomix rejects the promotion forever. The guard matches by index alone.
 */
public final class PromotionGuard implements RaftInterceptor {
  private final Supplier<@Nullable Configuration> newest;

  public PromotionGuard(Supplier<@Nullable Configuration> newest) {
    this.newest = newest;
  }

  @Override
  public void install(RaftDispatcher dispatcher) {
    dispatcher.onReceive(RaftRpc.RECONFIGURE, this::receiveReconfigure);
  }

  private CompletableFuture<ReconfigureResponse> receiveReconfigure(
      ReconfigureRequest request, Next<ReconfigureRequest, ReconfigureResponse> next) {
    return next.apply(withKnownTerm(request));
  }

  private ReconfigureRequest withKnownTerm(ReconfigureRequest request) {
    Configuration known = newest.get();
    if (known == null || known.index() != request.index()) {
      return request;
    }
    return ReconfigureRequest.builder()
        .withMember(request.member())
        .withIndex(request.index())
        .withTerm(known.term())
        .build();
  }
}
