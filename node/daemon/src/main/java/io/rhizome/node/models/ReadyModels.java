// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.gossip.Residency;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** What the request path may ask of this node's models: no waiting, any thread. */
public interface ReadyModels {
  /**
   * The loaded version that serves a request.
   *
   * @param version its counter, 0 for the newest that is loaded
   */
  Optional<ReadyModel> ready(String name, long version);

  /**
   * Loads a version that this node has on disk, unless it is loaded; only what turns out damaged is
   * fetched. Idle models are evicted if it needs their memory. Fails with a {@link ModelException}.
   * Does not block.
   *
   * <p>A {@linkplain #use use} of the version has begun then, so that it is not evicted before the
   * requests that wait for it have begun. The caller ends that use.
   *
   * @param version its counter
   */
  CompletableFuture<ReadyModel> loadStored(String name, long version);

  /** The requests of a version; each begins and ends there. */
  ModelUse use(Digest id);

  /** The manifest of that id, if it is stored here and its signer is trusted now. */
  Optional<SignedManifest> manifest(Digest id);

  /** What this node holds, by name, oldest version first. */
  List<Residency> resident();
}
