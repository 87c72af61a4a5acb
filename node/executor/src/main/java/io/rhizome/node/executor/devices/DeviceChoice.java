// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The device that a user chose for a model: {@code auto}, {@code cpu} or {@code gpu:N}.
 *
 * @param device null for {@code auto}
 */
public record DeviceChoice(@Nullable Device device) {
  /** The GPU with the most free memory if the model fits there, else the CPU. */
  public static final DeviceChoice AUTO = new DeviceChoice(null);

  /** Parses a choice. Throws {@link IllegalArgumentException} with the valid forms. */
  public static DeviceChoice parse(String text) {
    return text.equals("auto") ? AUTO : new DeviceChoice(Device.parse(text));
  }

  /**
   * The device that a model runs on.
   *
   * @param device the CPU or a GPU
   * @param reason the reason why {@code auto} takes none of the GPUs; empty if there is none, or if
   *     the device was chosen
   */
  public record Placement(Device device, String reason) {}

  /**
   * Decides where a model runs. Pure.
   *
   * @param gpus the GPUs of this machine, in CUDA's order
   * @param obstacle the reason why the model's engine cannot use them; empty if it can
   * @param neededBytes the memory that the model takes
   * @throws IllegalArgumentException if the chosen GPU cannot run the model
   */
  public Placement place(List<Gpu> gpus, String obstacle, long neededBytes) {
    if (device == null) {
      return placeFreely(gpus, obstacle, neededBytes);
    }
    if (device.isGpu()) {
      if (device.gpu() >= gpus.size()) {
        throw new IllegalArgumentException(
            gpus.isEmpty()
                ? "this machine shows no NVIDIA GPU: nvidia-smi lists none with memory of its own, or is not installed"
                : "this machine has no %s; its GPUs are %s"
                    .formatted(
                        device,
                        IntStream.range(0, gpus.size())
                            .mapToObj(i -> new Device(i).toString())
                            .collect(Collectors.joining(", "))));
      }
      if (!obstacle.isEmpty()) {
        throw new IllegalArgumentException(obstacle);
      }
    }
    return new Placement(device, "");
  }

  private static Placement placeFreely(List<Gpu> gpus, String obstacle, long neededBytes) {
    if (gpus.isEmpty() || !obstacle.isEmpty()) {
      return new Placement(Device.CPU, gpus.isEmpty() ? "" : obstacle);
    }
    int freest = 0;
    for (int i = 1; i < gpus.size(); i++) {
      if (gpus.get(i).freeBytes() > gpus.get(freest).freeBytes()) {
        freest = i;
      }
    }
    long free = gpus.get(freest).freeBytes();
    return neededBytes <= free
        ? new Placement(new Device(freest), "")
        : new Placement(
            Device.CPU,
            "it needs %d MiB, and no GPU has more than %d MiB free"
                .formatted(neededBytes >> 20, free >> 20));
  }

  @Override
  public String toString() {
    return device == null ? "auto" : device.toString();
  }
}
