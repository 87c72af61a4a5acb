// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft.guards;

import io.atomix.cluster.MemberId;
import java.util.concurrent.CompletableFuture;

/** Observes, rewrites or answers Raft RPCs between Atomix and the wire. Must be thread-safe. */
public interface RaftInterceptor {
  /** Registers a callback for each RPC and direction to intercept. Called once. */
  void install(RaftDispatcher dispatcher);

  /** The rest of the chain, which ends at the wire or at the Atomix handler. */
  interface Next<Q, R> {
    CompletableFuture<R> apply(Q request);
  }

  /** Intercepts a request that this voter sends. */
  interface Outbound<Q, R> {
    CompletableFuture<R> send(MemberId to, Q request, Next<Q, R> next);
  }

  /** Intercepts a request that this voter receives, from a peer or from itself. */
  interface Inbound<Q, R> {
    CompletableFuture<R> receive(Q request, Next<Q, R> next);
  }
}
