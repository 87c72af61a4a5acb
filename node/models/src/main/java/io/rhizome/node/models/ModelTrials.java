// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import io.rhizome.node.models.download.ModelDownloads;
import io.rhizome.node.models.loading.GpuClaim;
import io.rhizome.node.models.loading.ModelLoader;
import io.rhizome.node.models.loading.VerifyingLoader;
import io.rhizome.node.models.store.Inventory;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelOperationQueue;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/**
 * Runs a model without serving it. The node's models are afterwards as they were, except for those
 * that were evicted to make room. Thread-safe; futures fail with a {@link ModelException}.
 */
public final class ModelTrials {
  private final Inventory inventory;
  private final ModelLoader loader;
  private final VerifyingLoader engine;
  private final ModelDownloads downloads;
  private final ModelOperationQueue operations;
  private final BiFunction<String, Long, ModelDownloads.Need> needs;

  /** Work with a model that the executor has loaded. It runs on the models thread. */
  @FunctionalInterface
  public interface Trial<T> {
    T run(SignedManifest loaded) throws ModelException;
  }

  ModelTrials(
      Inventory inventory,
      ModelLoader loader,
      VerifyingLoader engine,
      ModelDownloads downloads,
      ModelOperationQueue operations,
      BiFunction<String, Long, ModelDownloads.Need> needs) {
    this.inventory = inventory;
    this.loader = loader;
    this.engine = engine;
    this.downloads = downloads;
    this.operations = operations;
    this.needs = needs;
  }

  /** Tries a version. If this node lacks it, it is fetched, and deleted again. */
  public <T> CompletableFuture<T> tryVersion(String name, long version, Trial<T> trial) {
    ModelDownloads.Need need = needs.apply(name, version);
    return downloads.withFiles(
        "trial of '" + name + "'",
        need,
        progress -> {},
        manifest -> {
          try {
            return run(manifest, trial);
          } finally {
            if (need.stored() == null && !inventory.isServed(manifest)) {
              inventory.remove(manifest);
            }
          }
        });
  }

  /** Tries a model whose files are in the store, such as those of an open {@link ModelIntake}. */
  public <T> CompletableFuture<T> tryFiles(SignedManifest manifest, Trial<T> trial) {
    return operations.submit("trial of " + manifest, () -> run(manifest, trial));
  }

  /** Runs on the models thread. */
  <T> T run(SignedManifest manifest, Trial<T> trial) throws ModelException, IOException {
    if (inventory.isLoaded(manifest)) {
      return trial.run(manifest);
    }
    loader.load(manifest, inventory.device(manifest), GpuClaim.NONE, progress -> {});
    try {
      return trial.run(manifest);
    } finally {
      engine.unload(manifest);
    }
  }
}
