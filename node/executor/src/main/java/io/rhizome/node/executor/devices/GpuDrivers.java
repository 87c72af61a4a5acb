// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import io.rhizome.node.executor.devices.Gpu.Access;
import io.rhizome.node.executor.devices.Gpu.Kind;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The sources that know the GPUs of a machine before any runtime is installed. */
public final class GpuDrivers {
  private GpuDrivers() {}

  /** Returns the sources, NVIDIA's first. */
  public static List<GpuSource> of(Map<String, String> environment) {
    return List.of(
        NvidiaSmi.find(environment).map(GpuSource.class::cast).orElse(GpuDrivers::oldJetson),
        new DrmGpus(Path.of("/sys/class/drm")),
        GpuDrivers::appleSilicon);
  }

  /** Jetsons have {@code nvidia-smi} only since JetPack 6. */
  private static List<Gpu> oldJetson() {
    return Files.exists(Path.of("/etc/nv_tegra_release"))
        ? List.of(integrated(Vendor.NVIDIA, Access.CUDA))
        : List.of();
  }

  private static List<Gpu> appleSilicon() {
    return HostSystem.MAC && HostSystem.ARM
        ? List.of(integrated(Vendor.APPLE, Access.NONE))
        : List.of();
  }

  private static Gpu integrated(Vendor vendor, Access access) {
    return new Gpu("integrated", vendor.genericName(), 0, 0, -1, Kind.INTEGRATED, access);
  }
}
