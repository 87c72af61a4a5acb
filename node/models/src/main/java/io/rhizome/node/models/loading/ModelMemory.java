// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.loading;

import io.rhizome.node.executor.Executor;
import io.rhizome.node.executor.Headroom;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.models.store.Inventory;
import io.rhizome.node.models.store.ModelUse;
import io.rhizome.node.models.support.BoundedWait;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.scheduler.storage.CacheEviction;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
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

  /** A model without a request for this long gives up its card to one that has requests. */
  private static final Duration QUIET_TIME = Duration.ofSeconds(30);

  /** A model also gives up its card to one that has this many times as many recent requests. */
  private static final int DEMAND_FACTOR = 4;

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
   * Evicts idle models until the model fits beside the reserve for requests, or if that is out of
   * reach, until it fits at all. Returns normally if eviction cannot free enough memory in time:
   * the executor rejects models that certainly do not fit.
   */
  void makeRoomFor(SignedManifest model, Device device) throws ModelException, IOException {
    boolean inMainMemory = device.usesMainMemory(executor.gpus());
    if (inMainMemory && !hasRoomFor(model, device) && !inventory.loaded().isEmpty()) {
      Headroom.current().reclaim();
    }
    long giveUpNanos = nanoClock.getAsLong() + IDLE_WAIT.toNanos();
    evictUntil(() -> missing(model, device), model, device, giveUpNanos);
    if (inMainMemory) {
      evictUntil(
          () -> executor.lackingMemory(inventory.configured(model), device),
          model,
          device,
          giveUpNanos);
    }
  }

  private void evictUntil(
      LongSupplier missing, SignedManifest model, Device device, long giveUpNanos)
      throws ModelException, IOException {
    for (long bytes = missing.getAsLong(); bytes > 0; bytes = missing.getAsLong()) {
      Optional<List<Digest>> victims = plan(bytes, device, true);
      if (victims.isPresent()) {
        for (Digest id : victims.get()) {
          evict(inventory.get(id).orElseThrow());
        }
      } else if (plan(bytes, device, false).isEmpty() || nanoClock.getAsLong() - giveUpNanos > 0) {
        return;
      } else {
        BoundedWait.sleep(POLL_INTERVAL, "loading " + model);
      }
    }
  }

  /**
   * Makes room for a model whose device {@code auto} chose. On a card, only the models that yield
   * to its claim leave.
   */
  void claimRoomFor(
      SignedManifest model, Device device, GpuClaim claim, Consumer<SignedManifest> onEvicted)
      throws ModelException, IOException {
    if (device.usesMainMemory(executor.gpus())) {
      makeRoomFor(model, device);
      return;
    }
    List<SignedManifest> leaving =
        yielding(model, claim).filter(loaded -> competes(loaded, device)).toList();
    if (!device.partlyOnCpu()) {
      List<Digest> enough =
          plan(missing(model, device), device, leaving.stream()).orElse(List.of());
      leaving = leaving.stream().filter(loaded -> enough.contains(loaded.id())).toList();
    }
    for (SignedManifest loaded : leaving) {
      if (evict(loaded)) {
        onEvicted.accept(loaded);
      }
    }
  }

  /** Returns, by GPU, the memory that a model may claim from others, and that it holds itself. */
  Map<Integer, Long> claimableBytes(SignedManifest model, GpuClaim claim) {
    Map<Integer, Long> bytes = new TreeMap<>();
    for (SignedManifest loaded : Stream.concat(Stream.of(model), yielding(model, claim)).toList()) {
      Device device = executor.device(loaded.id());
      for (int gpu : device.gpus()) {
        bytes.merge(gpu, needed(loaded, device) / device.gpus().size(), Long::sum);
      }
    }
    return bytes;
  }

  private Stream<SignedManifest> yielding(SignedManifest model, GpuClaim claim) {
    return inventory.loaded().stream()
        .filter(loaded -> claim != GpuClaim.NONE && !loaded.id().equals(model.id()))
        .filter(loaded -> executor.device(loaded.id()).isGpu() && mayLeaveGpu(loaded))
        .filter(loaded -> inventory.use(loaded.id()).isIdle())
        .filter(loaded -> claim == GpuClaim.BY_HAND || isOutranked(loaded, model));
  }

  /** A model that must stay in memory may move to the CPU, unless its device was chosen. */
  private boolean mayLeaveGpu(SignedManifest loaded) {
    return inventory.rules(loaded).evictable()
        || (inventory.device(loaded).equals(DeviceChoice.AUTO) && hasRoomFor(loaded, Device.CPU));
  }

  private boolean isOutranked(SignedManifest loaded, SignedManifest claimant) {
    long now = nanoClock.getAsLong();
    return !isInDemand(loaded)
        || DEMAND_FACTOR * inventory.use(loaded.id()).recent(now)
            < inventory.use(claimant.id()).recent(now);
  }

  boolean isInDemand(SignedManifest model) {
    ModelUse use = inventory.use(model.id());
    return !use.isIdle() || use.wasUsedWithin(QUIET_TIME.toNanos(), nanoClock.getAsLong());
  }

  /** Evicts a model even if it is in use. Its running requests end first. */
  void drain(SignedManifest model) throws ModelException {
    ModelUse use = inventory.use(model.id());
    use.drain();
    inventory.evict(model);
    // Requests that wait for a worker have not reached the executor yet.
    long giveUpNanos = nanoClock.getAsLong() + IDLE_WAIT.toNanos();
    while (!use.isIdle() && nanoClock.getAsLong() - giveUpNanos < 0) {
      BoundedWait.sleep(POLL_INTERVAL, "moving " + model);
    }
    engine.unload(model);
  }

  /** Returns whether a loaded model takes memory that a model on that device needs. */
  private boolean competes(SignedManifest loaded, Device device) {
    Device taken = executor.device(loaded.id());
    return device.usesMainMemory(executor.gpus())
        ? taken.usesMainMemory(executor.gpus())
        : !Collections.disjoint(taken.gpus(), device.gpus());
  }

  private long needed(SignedManifest model, Device device) {
    return executor.neededMemory(model.id(), inventory.configured(model), device);
  }

  private long missing(SignedManifest model, Device device) {
    return needed(model, device) - executor.freeMemory(device);
  }

  private Optional<List<Digest>> plan(long bytes, Device device, boolean idleOnly) {
    return plan(
        bytes,
        device,
        inventory.loaded().stream()
            .filter(loaded -> inventory.rules(loaded).evictable() && competes(loaded, device))
            .filter(loaded -> !idleOnly || inventory.use(loaded.id()).isIdle()));
  }

  private Optional<List<Digest>> plan(long bytes, Device device, Stream<SignedManifest> evictable) {
    long now = nanoClock.getAsLong();
    List<CacheEviction.Idle<Digest>> candidates =
        evictable.map(loaded -> candidate(loaded, device, now)).toList();
    return CacheEviction.plan(bytes, 0, candidates, now);
  }

  private CacheEviction.Idle<Digest> candidate(
      SignedManifest loaded, Device device, long nowNanos) {
    ModelUse use = inventory.use(loaded.id());
    return new CacheEviction.Idle<>(
        loaded.id(),
        needed(loaded, device),
        loadNanos.getOrDefault(loaded.id(), 0L),
        use.recent(nowNanos),
        use.lastNanos());
  }

  /** Returns false if a request has begun meanwhile. */
  private boolean evict(SignedManifest model) throws ModelException, IOException {
    boolean idle = inventory.use(model.id()).close();
    if (idle) {
      LOG.info("evicting {}, which is idle, for another model", model);
      inventory.evict(model);
      engine.unload(model);
    }
    return idle;
  }
}
