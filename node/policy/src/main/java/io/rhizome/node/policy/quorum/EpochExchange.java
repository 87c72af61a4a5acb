// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.quorum.peers.PeerPolicy;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.Function;

/**
 * Exchanges epochs and voter sets with other nodes, and remembers which of them know this node's
 * epoch. Thread-safe.
 */
final class EpochExchange {
  private static final int MAX_NOTIFIED_AT_ONCE = 256;

  private final Function<NodeId, CompletionStage<PeerPolicy>> exchange;
  private final Set<NodeId> notified = new ConcurrentSkipListSet<>();

  EpochExchange(Function<NodeId, CompletionStage<PeerPolicy>> exchange) {
    this.exchange = exchange;
  }

  /**
   * Sends the epoch to a bounded number of nodes that have not received it yet.
   *
   * @param begun whether an epoch has been declared
   */
  void announceEpoch(Collection<NodeId> usable, boolean begun) {
    notified.retainAll(usable);
    if (!begun) {
      return;
    }
    usable.stream()
        .filter(node -> !notified.contains(node))
        .limit(MAX_NOTIFIED_AT_ONCE)
        .forEach(node -> {
          notified.add(node);
          var _ =
              exchange
                  .apply(node)
                  .whenComplete((answer, failure) -> {
                    if (failure != null) {
                      notified.remove(node);
                    }
                  });
        });
  }

  /** Queries all given nodes. Completes with the successful responses. */
  CompletionStage<List<PeerPolicy>> askAll(Collection<NodeId> nodes) {
    List<PeerPolicy> answers = Collections.synchronizedList(new ArrayList<>());
    List<CompletableFuture<?>> asked = new ArrayList<>();
    for (NodeId node : nodes) {
      asked.add(
          exchange
              .apply(node)
              .thenAccept(answers::add)
              .exceptionally(e -> null)
              .toCompletableFuture());
    }
    return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
        .thenApply(done -> List.copyOf(answers));
  }
}
