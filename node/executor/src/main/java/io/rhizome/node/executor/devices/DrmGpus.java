// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import io.rhizome.node.executor.devices.Gpu.Access;
import io.rhizome.node.executor.devices.Gpu.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Lists the GPUs of AMD and Intel from the files of Linux's graphics drivers. Only AMD's driver
 * reports memory and utilisation there.
 *
 * @param directory {@code /sys/class/drm}
 */
record DrmGpus(Path directory) implements GpuSource {
  /** The firmware reserves up to this much main memory for an integrated GPU, by default. */
  private static final long MAX_RESERVED_BYTES = 2L << 30;

  private static final String INTEGRATED_INTEL_ADDRESS = "0000:00:02.0";

  @Override
  public List<Gpu> read() throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    List<Gpu> gpus = new ArrayList<>();
    try (Stream<Path> entries = Files.list(directory)) {
      for (Path entry : entries.toList()) {
        Path device = entry.resolve("device");
        if (entry.getFileName().toString().startsWith("renderD")) {
          Vendor vendor = Vendor.ofPciId((int) number(device.resolve("vendor")));
          if (vendor == Vendor.AMD || vendor == Vendor.INTEL) {
            gpus.add(describe(vendor, device.toRealPath()));
          }
        }
      }
    }
    gpus.sort(Comparator.comparing(Gpu::uuid));
    return Collections.unmodifiableList(gpus);
  }

  private static Gpu describe(Vendor vendor, Path device) {
    String address = device.getFileName().toString();
    long total = Math.max(0, number(device.resolve("mem_info_vram_total")));
    boolean discrete =
        vendor == Vendor.AMD
            ? total > MAX_RESERVED_BYTES
            : !address.equals(INTEGRATED_INTEL_ADDRESS);
    // Reading the utilisation would wake a laptop's sleeping card.
    boolean asleep = text(device.resolve("power/runtime_status")).equals("suspended");
    return new Gpu(
        address,
        vendor.genericName(),
        discrete ? total : 0,
        Math.max(0, number(device.resolve("mem_info_vram_used"))),
        asleep ? 0 : (int) number(device.resolve("gpu_busy_percent")),
        discrete ? Kind.DISCRETE : Kind.INTEGRATED,
        Access.NONE);
  }

  /** Returns the decimal or hexadecimal number in a file; -1 if there is none. */
  private static long number(Path file) {
    String text = text(file);
    return text.matches("0x\\p{XDigit}{1,8}|0|[1-9]\\d{0,17}") ? Long.decode(text) : -1;
  }

  private static String text(Path file) {
    try {
      return Files.readString(file).strip();
    } catch (IOException e) {
      // Each driver has other files.
      return "";
    }
  }
}
