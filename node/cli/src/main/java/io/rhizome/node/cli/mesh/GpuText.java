// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.rhizome.v1.Gpu;
import java.util.Locale;

/** Formats a GPU's utilisation and memory. */
final class GpuText {
  private static final double GIB = 1 << 30;

  private GpuText() {}

  /** Returns text such as {@code 37%, 1.0 of 24.0 GiB}. Omits the percentage if it is unknown. */
  static String of(Gpu gpu) {
    String memory =
        String.format(
            Locale.ROOT,
            "%.1f of %.1f GiB%s",
            gpu.getMemoryUsedBytes() / GIB,
            gpu.getMemoryTotalBytes() / GIB,
            gpu.getSharesMemory() ? " shared" : "");
    return gpu.getBusyPercent() < 0 ? memory : gpu.getBusyPercent() + "%, " + memory;
  }
}
