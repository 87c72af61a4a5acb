// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.executor.devices.GpuMonitor;
import io.rhizome.store.Manifest;
import java.util.List;

/**
 * Reports used and free memory per device: main memory for the CPU, or a GPU's memory. Thread-safe.
 */
final class DeviceMemory {
  /** Memory reserved for running requests, and for the growth of the Java heap that they cause. */
  private static final long RESERVE_BYTES = 64 << 20;

  /**
   * GPU memory reserved for running requests and for CUDA's code and state. llama.cpp keeps as much
   * free, and moves layers to the CPU for it.
   */
  static final long GPU_RESERVE_BYTES = 1L << 30;

  private final FreeMemory machine = new FreeMemory();
  private final GpuMonitor gpus;

  DeviceMemory(GpuMonitor gpus) {
    this.gpus = gpus;
  }

  /** Returns the bytes in use on the device. */
  long usedBytes(Device device) {
    return device.isGpu() ? gpu(gpus.read(), device).usedBytes() : machine.usedBytes();
  }

  /** Returns the bytes available for more models. */
  long free(Device device) {
    if (device.isGpu()) {
      return gpu(gpus.read(), device).freeBytes() - GPU_RESERVE_BYTES;
    }
    return machine.bytes() - RESERVE_BYTES;
  }

  /** Fails with {@code OUT_OF_MEMORY} if the model does not fit. */
  void requireFor(Manifest model, Device device) throws InferenceException {
    if (!device.isGpu()) {
      machine.requireFor(model);
      return;
    }
    long needed = FreeMemory.estimate(model);
    long left = free(device);
    if (needed > left) {
      throw new InferenceException(
          Code.OUT_OF_MEMORY,
          "model '%s' takes about %d MiB of memory, but %s has %d MiB left; unload another model there, or load it on another device"
              .formatted(model.name(), needed >> 20, device, Math.max(0, left >> 20)));
    }
  }

  /** Treats a GPU that has disappeared as having no memory. */
  private static Gpu gpu(List<Gpu> gpus, Device device) {
    return device.gpu() < gpus.size() ? gpus.get(device.gpu()) : new Gpu("", "", 0, 0, -1);
  }
}
