// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.loading;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.executor.devices.DeviceChoice.Placement;
import io.rhizome.node.executor.devices.DeviceChoice.Shortfall;
import io.rhizome.node.executor.devices.GpuRoom;
import io.rhizome.node.models.store.Inventory;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads a model on its chosen device, after freeing memory there. Blocks; all but {@link
 * #fallbacks} and {@link #onNoRoom} runs only on the models thread.
 */
public final class ModelLoader {
  private static final Logger LOG = LoggerFactory.getLogger(ModelLoader.class);

  private final VerifyingLoader engine;
  private final ModelMemory memory;
  private final Inventory inventory;
  private final LongSupplier nanoClock;
  private final Map<Digest, GpuFallback> fallbacks = new ConcurrentSkipListMap<>();
  private volatile Runnable onNoRoom = () -> {};

  public ModelLoader(
      VerifyingLoader engine, ModelMemory memory, Inventory inventory, LongSupplier nanoClock) {
    this.engine = engine;
    this.memory = memory;
    this.inventory = inventory;
    this.nanoClock = nanoClock;
  }

  /** Sets the callback for a model that found no room on a GPU. It must not block. */
  public void onNoRoom(Runnable callback) {
    onNoRoom = callback;
  }

  /** Returns the loaded models that run on the CPU beside a GPU. */
  public List<GpuFallback> fallbacks() {
    return fallbacks.values().stream().filter(each -> isReady(each.model())).toList();
  }

  private boolean isReady(SignedManifest model) {
    return inventory
        .ready(model.manifest().name(), model.manifest().version())
        .filter(ready -> ready.id().equals(model.id()))
        .isPresent();
  }

  /** Returns whether the model can be loaded without evicting another. */
  public boolean hasRoomFor(SignedManifest model, DeviceChoice choice) throws ModelException {
    return memory.hasRoomFor(model, engine.place(model, choice, GpuRoom.AS_IS).device());
  }

  /** Loads a model. With {@code auto}, tries each suitable GPU, and then the CPU. */
  public void load(
      SignedManifest model, DeviceChoice choice, GpuClaim claim, Consumer<LoadProgress> progress)
      throws ModelException, IOException {
    fallbacks.values().removeIf(each -> !inventory.isLoaded(each.model()));
    if (!choice.equals(DeviceChoice.AUTO)) {
      loadOnChosen(model, engine.place(model, choice, GpuRoom.AS_IS).device(), progress);
      return;
    }
    List<SignedManifest> displaced = new ArrayList<>();
    try {
      loadAnywhere(model, claim, displaced, progress);
    } finally {
      displaced.stream().filter(each -> !inventory.rules(each).evictable()).forEach(this::reload);
    }
  }

  /** Loads a displaced model again, because its Placement keeps it in memory. */
  private void reload(SignedManifest model) {
    try {
      fallbacks.remove(model.id());
      loadAnywhere(model, GpuClaim.NONE, new ArrayList<>(), progress -> {});
      inventory.serve(model);
    } catch (ModelException | IOException e) {
      LOG.warn("{} left the GPU, and does not load again: {}", model, e.getMessage());
    }
  }

  private void loadAnywhere(
      SignedManifest model,
      GpuClaim claim,
      List<SignedManifest> displaced,
      Consumer<LoadProgress> progress)
      throws ModelException, IOException {
    Set<Integer> failed = new TreeSet<>();
    String failure = "";
    while (true) {
      Placement placement = placeFreely(model, claim, failed);
      Device device = placement.device();
      try {
        memory.claimRoomFor(model, device, claim, displaced::add);
        loadNow(model, device, progress);
        boolean afterFailure = !device.isGpu() && !failure.isEmpty();
        record(model, afterFailure ? new Placement(device, Shortfall.FAILED, failure) : placement);
        return;
      } catch (ModelException e) {
        boolean refused =
            e.code() == Code.INVALID
                || e.code() == Code.LOCAL_FAULT
                || e.code() == Code.OUT_OF_MEMORY;
        if (!refused || !failed.addAll(device.gpus())) {
          throw e;
        }
        failure = "it failed on " + device + ": " + InferenceException.innermostMessage(e);
        LOG.warn("{} is loaded elsewhere: {}", model, failure);
      }
    }
  }

  private Placement placeFreely(SignedManifest model, GpuClaim claim, Set<Integer> failed)
      throws ModelException {
    GpuRoom room = new GpuRoom(memory.claimableBytes(model, claim), failed);
    return engine.place(model, DeviceChoice.AUTO, room);
  }

  private void record(SignedManifest model, Placement placement) {
    if (placement.shortfall() != Shortfall.NONE) {
      LOG.info("{} runs on {}: {}", model, placement.device(), placement.reason());
      fallbacks.put(model.id(), new GpuFallback(model, placement));
    }
    if (placement.shortfall() == Shortfall.NO_ROOM) {
      onNoRoom.run();
    }
  }

  /**
   * A broken driver fails a trial as a broken file does. The file is blamed only if it fails on the
   * CPU too, because that verdict reverts a rollout at all sites.
   */
  private void loadOnChosen(SignedManifest model, Device device, Consumer<LoadProgress> progress)
      throws ModelException, IOException {
    memory.makeRoomFor(model, device);
    try {
      loadNow(model, device, progress);
    } catch (ModelException e) {
      if (e.code() != Code.INVALID || !device.isGpu()) {
        throw e;
      }
      requireLoadableOnCpu(model);
      throw new ModelException(
          Code.LOCAL_FAULT,
          "%s fails on %s: %s; run `rhizome gpu check` on this machine, or choose the device cpu"
              .formatted(model, device, InferenceException.innermostMessage(e)),
          e);
    }
  }

  /** Fails with {@code INVALID}. Passes if the trial has no verdict, as for lack of memory. */
  private void requireLoadableOnCpu(SignedManifest model) throws ModelException, IOException {
    try {
      engine.load(model, Device.CPU, progress -> {});
      engine.unload(model);
    } catch (ModelException e) {
      if (e.code() == Code.INVALID) {
        throw e;
      }
    }
  }

  private void loadNow(SignedManifest model, Device device, Consumer<LoadProgress> progress)
      throws ModelException, IOException {
    long startNanos = nanoClock.getAsLong();
    engine.load(model, device, progress);
    memory.onLoaded(model, nanoClock.getAsLong() - startNanos);
  }

  /**
   * Moves the models that get requests to a GPU that has room for them by now. Their new requests
   * wait meanwhile, as for an evicted model.
   *
   * @return whether some model still lacks room
   */
  public boolean moveToGpus() throws ModelException, IOException {
    for (SignedManifest model : withoutRoom()) {
      if (inventory.isLoaded(model)
          && inventory.device(model).equals(DeviceChoice.AUTO)
          && memory.isInDemand(model)
          && placeFreely(model, GpuClaim.BY_USE, Set.of()).shortfall() == Shortfall.NONE) {
        LOG.info("{} moves to a GPU", model);
        memory.drain(model);
        load(model, DeviceChoice.AUTO, GpuClaim.BY_USE, progress -> {});
        inventory.serve(model);
      }
    }
    return !withoutRoom().isEmpty();
  }

  private List<SignedManifest> withoutRoom() {
    return fallbacks().stream()
        .filter(each -> each.placement().shortfall() == Shortfall.NO_ROOM)
        .map(GpuFallback::model)
        .toList();
  }
}
