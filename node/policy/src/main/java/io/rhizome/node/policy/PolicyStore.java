// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A node's view of the mesh's policy. Everything visible here was forced to disk by a majority of
 * the voters, including the leader, and is never rolled back. Thread-safe; only {@link #close}
 * blocks.
 */
public interface PolicyStore extends AutoCloseable {
  /**
   * Commits a proposal. Idempotent: the same proposal may be retried on any node.
   *
   * @return the resulting policy version, or a {@link PolicyException}
   */
  CompletionStage<Long> propose(Proposal proposal);

  /** The newest version that this node has, and the records that led to it. */
  PolicyImage image();

  /** The newest version that this node has. */
  default PolicySnapshot snapshot() {
    return image().snapshot();
  }

  /**
   * Returns the whole policy, at least as new as {@link #image}. A node with an excerpt fetches it,
   * and fails with a {@link PolicyException} if that takes long.
   */
  default CompletionStage<PolicyImage> whole() {
    return CompletableFuture.completedFuture(image());
  }

  /**
   * Returns {@link #snapshot}, with one resource that an excerpt may lack. Fails like {@link
   * #whole}.
   */
  default CompletionStage<PolicySnapshot> snapshotWith(ResourceKey key) {
    return CompletableFuture.completedFuture(snapshot());
  }

  /**
   * Delivers every version after {@code after} once and in order, starting before this method
   * returns. A snapshot replaces versions whose records were evicted.
   *
   * @return an action that cancels the watch
   */
  Runnable watch(long after, PolicyWatcher watcher);

  /** Returns this node's role and progress. */
  PolicyStatus status();

  @Override
  void close();
}
