// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.devices.Device;
import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.executor.devices.GpuMonitor;
import io.rhizome.store.Manifest;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reports used and free memory per device: main memory for the CPU and for integrated GPUs, or the
 * memory of cards. Thread-safe.
 */
final class DeviceMemory {
  /** Memory reserved for running requests, and for the growth of the Java heap that they cause. */
  private static final long RESERVE_BYTES = 64 << 20;

  private final FreeMemory machine = new FreeMemory();
  private final GpuMonitor gpus;

  DeviceMemory(GpuMonitor gpus) {
    this.gpus = gpus;
  }

  /** Returns the bytes in use on the device. */
  long usedBytes(Device device) {
    return device.isGpu() ? measure(device).mapToLong(Gpu::usedBytes).sum() : machine.usedBytes();
  }

  /** Returns the bytes available for more models. */
  long free(Device device) {
    if (device.usesMainMemory(gpus.latest())) {
      return machine.bytes() - RESERVE_BYTES;
    }
    long onCards =
        measure(device).mapToLong(gpu -> gpu.freeBytes() - DeviceChoice.RESERVE_BYTES).sum();
    // Main memory is Long.MAX_VALUE if it is unknown.
    return device.partlyOnCpu()
        ? onCards + Math.min(free(Device.CPU), Long.MAX_VALUE / 2)
        : onCards;
  }

  /** Fails with {@code OUT_OF_MEMORY} if the model does not fit. */
  void requireFor(Manifest model, Device device) throws InferenceException {
    if (device.usesMainMemory(gpus.latest())) {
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

  /** Leaves out a GPU that has disappeared. */
  private Stream<Gpu> measure(Device device) {
    List<Gpu> all = gpus.read();
    return device.gpus().stream().filter(gpu -> gpu < all.size()).map(all::get);
  }
}
