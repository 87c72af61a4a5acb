// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

/**
 * A snapshot of an NVIDIA GPU.
 *
 * @param uuid NVIDIA's id, stable across restarts
 * @param name the product name
 * @param totalBytes the memory size
 * @param usedBytes the memory used by all processes and the driver
 * @param busyPercent the utilisation over the last second; -1 if unknown
 */
public record Gpu(String uuid, String name, long totalBytes, long usedBytes, int busyPercent) {
  public long freeBytes() {
    return Math.max(0, totalBytes - usedBytes);
  }
}
