// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.admin;

import io.rhizome.gossip.Residency;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.models.Models;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.v1.PauseNodeRequest;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pauses and resumes this node. A pause may free the machine's memory for its owner, each model
 * once its requests have ended. Thread-safe; does not block.
 */
public final class NodePause {
  private static final Logger log = LoggerFactory.getLogger(NodePause.class);
  private static final Duration RETRY = Duration.ofSeconds(2);

  private final Serving serving;
  private final NodeAdvertisement advertisement;
  private final Models models;
  private final NodeRuntime runtime;

  /** The node's own models that the pause has evicted. An engine loads its models by itself. */
  private final Set<Residency> evicted = new LinkedHashSet<>();

  private boolean freeing;

  public NodePause(
      Serving serving, NodeAdvertisement advertisement, Models models, NodeRuntime runtime) {
    this.serving = serving;
    this.advertisement = advertisement;
    this.models = models;
    this.runtime = runtime;
  }

  public synchronized void apply(PauseNodeRequest request) {
    serving.pause(request.getPaused());
    advertisement.pause(request.getPaused());
    boolean wasFreeing = freeing;
    freeing = request.getPaused() && (freeing || request.getFreeMemory());
    if (!request.getPaused() || request.getFreeMemory()) {
      serving.freeEngines(freeing);
    }
    if (freeing && !wasFreeing) {
      evict();
    } else if (!freeing) {
      reload();
    }
  }

  private synchronized void evict() {
    if (freeing) {
      var _ = models.evictLarge(this::onEvicted).whenComplete(this::onRound);
    }
  }

  private synchronized void onEvicted(Residency model) {
    evicted.add(model);
    if (!freeing) {
      reload();
    }
  }

  private void onRound(@Nullable Boolean all, @Nullable Throwable failure) {
    if (failure != null) {
      log.warn("the pause has not freed the memory of all models: {}", failure.getMessage());
    } else if (!Boolean.TRUE.equals(all)) {
      var _ =
          runtime
              .completeOnTimeout(new CompletableFuture<Boolean>(), true, RETRY)
              .thenRun(this::evict);
    }
  }

  /** A model that fails to load stays evicted, and its next request tries again. */
  private void reload() {
    for (Residency model : evicted) {
      if (models.isServed(model.model(), model.version())) {
        var _ = models.place(model.model(), model.version(), true, progress -> {});
      }
    }
    evicted.clear();
  }
}
