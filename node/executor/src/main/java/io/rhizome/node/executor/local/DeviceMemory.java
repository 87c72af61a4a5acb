// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.Headroom;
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
  private final FreeMemory machine;
  private final GpuMonitor gpus;

  DeviceMemory(FreeMemory machine, GpuMonitor gpus) {
    this.machine = machine;
    this.gpus = gpus;
  }

  /** Returns the bytes in use on the device. */
  long usedBytes(Device device) {
    return device.isGpu() ? measure(device).mapToLong(Gpu::usedBytes).sum() : machine.usedBytes();
  }

  /** Returns the bytes available for more models. */
  long free(Device device) {
    if (device.usesMainMemory(gpus.latest())) {
      return machine.bytes() - reserveBytes();
    }
    long onCards =
        measure(device).mapToLong(gpu -> gpu.freeBytes() - DeviceChoice.RESERVE_BYTES).sum();
    // Main memory is Long.MAX_VALUE if it is unknown.
    return device.partlyOnCpu()
        ? onCards + Math.min(free(Device.CPU), Long.MAX_VALUE / 2)
        : onCards;
  }

  /** Returns the bytes that must be freed so that {@link #requireFor} passes. */
  long lacking(Manifest model, Device device) {
    return device.usesMainMemory(gpus.latest())
        ? machine.lackingBytes(model, reserveBytes())
        : FreeMemory.estimate(model) - free(device);
  }

  private long reserveBytes() {
    Runtime java = Runtime.getRuntime();
    return machine.reserveBytes(java.maxMemory(), java.totalMemory() - java.freeMemory());
  }

  /** Fails with {@code OUT_OF_MEMORY} if the model does not fit. */
  void requireFor(Manifest model, Device device) throws InferenceException {
    if (device.usesMainMemory(gpus.latest())) {
      if (lacking(model, device) > 0) {
        Headroom.current().reclaim();
      }
      machine.requireFor(model, reserveBytes());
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
