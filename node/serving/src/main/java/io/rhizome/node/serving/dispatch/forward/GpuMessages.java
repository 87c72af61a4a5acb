// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.forward;

import io.rhizome.node.executor.devices.Gpu;
import java.util.List;

/** Converts the GPUs of a node to messages, which leave out the ids, and back. */
public final class GpuMessages {
  private GpuMessages() {}

  /** Returns the messages of these GPUs. */
  public static List<io.rhizome.v1.Gpu> toMessages(List<Gpu> gpus) {
    return gpus.stream()
        .map(gpu ->
            io.rhizome.v1.Gpu.newBuilder()
                .setName(gpu.name())
                .setMemoryTotalBytes(gpu.totalBytes())
                .setMemoryUsedBytes(gpu.usedBytes())
                .setBusyPercent(gpu.busyPercent())
                .setSharesMemory(gpu.sharesMemory())
                .build())
        .toList();
  }

  static List<Gpu> fromMessages(List<io.rhizome.v1.Gpu> messages) {
    return messages.stream()
        .map(gpu ->
            new Gpu(
                "",
                gpu.getName(),
                gpu.getMemoryTotalBytes(),
                gpu.getMemoryUsedBytes(),
                gpu.getBusyPercent(),
                gpu.getSharesMemory() ? Gpu.Kind.INTEGRATED : Gpu.Kind.DISCRETE,
                Gpu.Access.NONE))
        .toList();
  }
}
