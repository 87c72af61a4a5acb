// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.node.models.decisions.NameVersions;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** A listener for the changes of this node's models that may move a name. */
public interface ModelChangeListener {
  ModelChangeListener NONE = new ModelChangeListener() {};

  /** A push or a bundle has brought a version, which is served now. May block on the disk. */
  default void onPushed(String model, long version) {}

  /**
   * An operator has loaded a version. May block on the disk. Throws if the name needs a version,
   * and this one gives other vectors.
   */
  default void onLoaded(String model, long version) {}

  /**
   * An operator is about to unload versions; 0 stands for all. Completes once the unload may begin,
   * with true if requests have left them. Fails if the name would get other vectors.
   */
  default CompletableFuture<Boolean> onUnloading(
      String model, Set<Long> versions, NameVersions.Reach reach) {
    return CompletableFuture.completedFuture(false);
  }

  /** Like {@link #onUnloading} on all nodes, but the name may get other vectors, and at once. */
  default CompletableFuture<Boolean> onReplacingVectors(String model, long version) {
    return CompletableFuture.completedFuture(false);
  }

  /** The node has stopped serving a version on purpose. */
  default void onReleased(String model, long version) {}
}
