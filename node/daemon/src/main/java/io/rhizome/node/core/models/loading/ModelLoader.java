// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.models.loading;

import io.rhizome.node.core.models.support.LoadProgress;
import io.rhizome.node.core.models.support.ModelException;
import io.rhizome.node.core.models.support.ModelException.Code;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.executor.devices.DeviceChoice.Placement;
import io.rhizome.store.SignedManifest;
import java.io.IOException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads a model on its chosen device, after freeing memory there. Blocks; runs only on the models
 * thread.
 */
public final class ModelLoader {
  private static final Logger LOG = LoggerFactory.getLogger(ModelLoader.class);

  private final VerifyingLoader engine;
  private final ModelMemory memory;
  private final LongSupplier nanoClock;

  public ModelLoader(VerifyingLoader engine, ModelMemory memory, LongSupplier nanoClock) {
    this.engine = engine;
    this.memory = memory;
    this.nanoClock = nanoClock;
  }

  /** Returns whether the model can be loaded without evicting another. */
  public boolean hasRoomFor(SignedManifest model, DeviceChoice choice) throws ModelException {
    return memory.hasRoomFor(model, engine.place(model, choice).device());
  }

  /** Loads a model. With {@code auto}, falls back to the CPU if the GPU cannot load it. */
  public void load(SignedManifest model, DeviceChoice choice, Consumer<LoadProgress> progress)
      throws ModelException, IOException {
    Placement placement = engine.place(model, choice);
    if (!placement.reason().isEmpty()) {
      LOG.info("{} runs on the CPU: {}", model, placement.reason());
    }
    try {
      load(model, placement.device(), progress);
    } catch (ModelException e) {
      boolean refused =
          e.code() == Code.INVALID
              || e.code() == Code.LOCAL_FAULT
              || e.code() == Code.OUT_OF_MEMORY;
      if (!refused || !placement.device().isGpu() || !choice.equals(DeviceChoice.AUTO)) {
        throw e;
      }
      LOG.warn("{} is loaded on the CPU instead: {}", model, e.getMessage());
      load(model, Device.CPU, progress);
    }
  }

  private void load(SignedManifest model, Device device, Consumer<LoadProgress> progress)
      throws ModelException, IOException {
    memory.makeRoomFor(model, device);
    long startNanos = nanoClock.getAsLong();
    engine.load(model, device, progress);
    memory.onLoaded(model, nanoClock.getAsLong() - startNanos);
  }
}
