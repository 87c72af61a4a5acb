// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.store;

import io.rhizome.gossip.Residency;
import io.rhizome.node.executor.Batching;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.SignedManifest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The request path's view of this node's models. Thread-safe; does not block. */
public interface ReadyModels {
  /**
   * The loaded version that serves a request.
   *
   * @param version the version counter; 0 for the newest that is loaded
   */
  Optional<ReadyModel> ready(String name, long version);

  /**
   * Loads a stored version if necessary. Fetches only damaged files, and evicts idle models if
   * memory is short. Fails with a {@code ModelException}. Does not block.
   *
   * <p>On success, one {@linkplain #use use} of the version is open, so that it cannot be evicted
   * before the waiting requests start. The caller must end that use.
   *
   * @param version the version counter
   */
  CompletableFuture<ReadyModel> loadStored(String name, long version);

  /** Returns a version's usage tracker, in which every request must record its start and end. */
  ModelUse use(Digest id);

  /** The manifest of that id, if it is stored here and its signer is trusted now. */
  Optional<SignedManifest> manifest(Digest id);

  /** Says whether this node batches a model, and why. Only parameters decide that before a load. */
  default String describeBatching(Manifest manifest) {
    return Batching.forbiddenBy(manifest.parameters())
        .map(Batching::describe)
        .orElse("undecided: each node tries the model when it loads it");
  }

  /** Returns this node's models, sorted by name and then oldest version first. */
  List<Residency> resident();

  /** Returns whether this node has a version loaded, or evicted it. */
  default boolean isServed(String model, long version) {
    return resident().stream()
        .anyMatch(held ->
            held.model().equals(model) && held.version() == version && held.state().isServed());
  }
}
