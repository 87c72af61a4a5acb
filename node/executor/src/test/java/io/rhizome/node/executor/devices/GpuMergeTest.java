// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.executor.devices.Gpu.Access;
import io.rhizome.node.executor.devices.Gpu.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The GPUs that a node lists for what drivers and runtimes report. */
class GpuMergeTest {
  private static final long GIB = 1L << 30;
  private static final Gpu RTX =
      new Gpu("GPU-1", "NVIDIA GeForce RTX 4090", 24 * GIB, GIB, 5, Kind.DISCRETE, Access.CUDA);

  @TempDir Path sys;

  private static Gpu llama(String device, String name, long gib, Kind kind) {
    return new Gpu(device, name, gib * GIB, 0, -1, kind, new Access(false, false, device));
  }

  @Test
  void aDeviceOfOpenVinoHasAnEntryOfItsOwn() {
    Gpu iris =
        new Gpu(
            "GPU", "Intel Iris with OpenVINO", 0, 0, -1, Kind.INTEGRATED, Access.ofOpenVino("GPU"));

    assertThat(GpuMerge.merge(List.of(), List.of(iris, webGpu(Vendor.INTEL)), false))
        .containsExactly(webGpu(Vendor.INTEL), iris);
  }

  private static Gpu webGpu(Vendor vendor) {
    return new Gpu("", vendor.genericName(), 0, 0, -1, Kind.INTEGRATED, Access.WEBGPU);
  }

  /** Adds a device as Linux shows it, with pairs of a file's name and content. */
  private void addDevice(int number, String address, String... files) throws IOException {
    Path device = Files.createDirectories(sys.resolve(address));
    for (int i = 0; i < files.length; i += 2) {
      Files.writeString(device.resolve(files[i]), files[i + 1] + "\n");
    }
    Path node = Files.createDirectories(sys.resolve("drm/renderD" + number));
    Files.createSymbolicLink(node.resolve("device"), device);
  }

  private List<Gpu> list(Gpu... ofRuntimes) throws IOException {
    try (GpuMonitor monitor =
        GpuMonitor.start(
            new GpuMonitor.Sources(
                List.of(new DrmGpus(sys.resolve("drm"))),
                List.of(() -> List.of(ofRuntimes)),
                false,
                () -> 32 * GIB,
                () -> 30 * GIB))) {
      return monitor.read();
    }
  }

  private void addAmdCardAndProcessor() throws IOException {
    addDevice(129, "0000:0e:00.0", "vendor", "0x1002", "mem_info_vram_total", "536870912");
    addDevice(
        128,
        "0000:03:00.0",
        "vendor",
        "0x1002",
        "mem_info_vram_total",
        Long.toString(16 * GIB),
        "mem_info_vram_used",
        Long.toString(GIB),
        "gpu_busy_percent",
        "42");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs the file names of Linux's /sys")
  void listsACardAtOnceAndAnIntegratedGpuOnlyIfARuntimeUsesIt() throws IOException {
    addAmdCardAndProcessor();

    assertThat(list()).containsExactly(new Gpu("0000:03:00.0", "AMD GPU", 16 * GIB, GIB, 42));
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs the file names of Linux's /sys")
  void tellsAnAmdCardFromTheProcessorsGpu() throws IOException {
    addAmdCardAndProcessor();

    List<Gpu> gpus =
        list(
            llama("Vulkan0", "AMD Radeon Graphics", 16, Kind.INTEGRATED),
            llama("Vulkan1", "AMD Radeon RX 7800 XT", 16, Kind.DISCRETE),
            webGpu(Vendor.AMD),
            webGpu(Vendor.AMD));

    assertThat(gpus)
        .extracting(Gpu::access)
        .containsExactly(new Access(false, true, "Vulkan1"), new Access(false, false, "Vulkan0"));
    assertThat(gpus).extracting(Gpu::freeBytes).containsExactly(15 * GIB, 30 * GIB);
    assertThat(gpus.get(0).name()).isEqualTo("AMD Radeon RX 7800 XT");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs the file names of Linux's /sys")
  void takesTheMemoryOfAnIntelCardFromLlamaCppOrElseSharesMainMemory() throws IOException {
    addDevice(128, "0000:03:00.0", "vendor", "0x8086");

    assertThat(list(llama("Vulkan0", "Intel Arc B580", 12, Kind.DISCRETE)).get(0).totalBytes())
        .isEqualTo(12 * GIB);
    assertThat(list(webGpu(Vendor.INTEL)).get(0).sharesMemory()).isTrue();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs the file names of Linux's /sys")
  void numbersACardBeforeTheProcessorsGpu() throws IOException {
    addDevice(128, "0000:00:02.0", "vendor", "0x8086");
    addDevice(129, "0000:03:00.0", "vendor", "0x1002", "mem_info_vram_total", "8589934592");

    assertThat(list(llama("Vulkan0", "Intel UHD 770", 16, Kind.INTEGRATED)))
        .extracting(Gpu::name)
        .containsExactly("AMD GPU", "Intel UHD 770");
  }

  @Test
  void listsACardOnceThatABuildReachesInTwoWays() {
    List<Gpu> listed =
        List.of(
            llama("CUDA0", RTX.name(), 23, Kind.DISCRETE),
            llama("Vulkan0", RTX.name(), 24, Kind.DISCRETE));

    assertThat(GpuMerge.merge(List.of(RTX), listed, false))
        .containsExactly(RTX.with(new Access(true, false, "CUDA0")));
  }

  @Test
  void keepsEqualCardsInOrderAndHidesThoseThatCudaMayNotUse() {
    List<Gpu> listed =
        List.of(
            llama("Vulkan0", RTX.name(), 24, Kind.DISCRETE),
            llama("Vulkan1", RTX.name(), 24, Kind.DISCRETE));

    assertThat(GpuMerge.merge(List.of(RTX, RTX), listed, false))
        .extracting(gpu -> gpu.access().llamaDevice())
        .containsExactly("Vulkan0", "Vulkan1");
    assertThat(GpuMerge.merge(List.of(RTX), listed, true)).hasSize(1);
  }
}
