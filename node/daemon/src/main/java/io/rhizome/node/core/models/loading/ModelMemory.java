// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.models.loading;

import io.rhizome.node.core.models.store.Inventory;
import io.rhizome.node.core.models.store.ModelUse;
import io.rhizome.node.core.models.support.BoundedWait;
import io.rhizome.node.core.models.support.ModelException;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.scheduler.storage.CacheEviction;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees device memory for a load by evicting the idle models that {@link CacheEviction} selects.
 * Blocks; runs only on the models thread.
 */
public final class ModelMemory {
  private static final Logger LOG = LoggerFactory.getLogger(ModelMemory.class);

  /** The time that a load waits for models in use to become idle. */
  private static final Duration IDLE_WAIT = Duration.ofSeconds(5);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  private final Executor executor;
  private final VerifyingLoader engine;
  private final Inventory inventory;
  private final Map<Digest, Long> loadNanos = new TreeMap<>();
  private final LongSupplier nanoClock;

  public ModelMemory(
      Executor executor, VerifyingLoader engine, Inventory inventory, LongSupplier nanoClock) {
    this.executor = executor;
    this.engine = engine;
    this.inventory = inventory;
    this.nanoClock = nanoClock;
  }

  /** Records the duration of a load. */
  void onLoaded(SignedManifest model, long tookNanos) {
    loadNanos.keySet().removeIf(id -> inventory.get(id).isEmpty());
    loadNanos.put(model.id(), tookNanos);
  }

  /** Returns whether the model can be loaded without evicting another. */
  boolean hasRoomFor(SignedManifest model, Device device) {
    return missing(model, device) <= 0;
  }

  /**
   * Evicts idle models until the model fits. Returns normally if eviction cannot free enough memory
   * in time: the executor rejects models that certainly do not fit.
   */
  void makeRoomFor(SignedManifest model, Device device) throws ModelException, IOException {
    long giveUpNanos = nanoClock.getAsLong() + IDLE_WAIT.toNanos();
    while (!hasRoomFor(model, device)) {
      Optional<List<Digest>> victims = plan(model, device, true);
      if (victims.isPresent()) {
        for (Digest id : victims.get()) {
          evict(inventory.get(id).orElseThrow());
        }
      } else if (plan(model, device, false).isEmpty() || nanoClock.getAsLong() - giveUpNanos > 0) {
        return;
      } else {
        BoundedWait.sleep(POLL_INTERVAL, "loading " + model);
      }
    }
  }

  private long missing(SignedManifest model, Device device) {
    return executor.neededMemory(model.id(), inventory.configured(model), device)
        - executor.freeMemory(device);
  }

  private Optional<List<Digest>> plan(SignedManifest model, Device device, boolean idleOnly) {
    long now = nanoClock.getAsLong();
    List<CacheEviction.Idle<Digest>> candidates =
        inventory.loaded().stream()
            .filter(loaded -> inventory.rules(loaded).evictable())
            .filter(loaded -> executor.device(loaded.id()).equals(device))
            .filter(loaded -> !idleOnly || inventory.use(loaded.id()).isIdle())
            .map(loaded -> candidate(loaded, device, now))
            .toList();
    return CacheEviction.plan(missing(model, device), 0, candidates, now);
  }

  private CacheEviction.Idle<Digest> candidate(
      SignedManifest loaded, Device device, long nowNanos) {
    ModelUse use = inventory.use(loaded.id());
    return new CacheEviction.Idle<>(
        loaded.id(),
        executor.neededMemory(loaded.id(), inventory.configured(loaded), device),
        loadNanos.getOrDefault(loaded.id(), 0L),
        use.recent(nowNanos),
        use.lastNanos());
  }

  private void evict(SignedManifest model) throws ModelException, IOException {
    if (inventory.use(model.id()).close()) {
      LOG.info("evicting {}, which is idle, for another model", model);
      inventory.evict(model);
      engine.unload(model);
    }
  }
}
