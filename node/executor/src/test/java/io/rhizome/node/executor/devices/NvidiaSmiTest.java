// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class NvidiaSmiTest {
  private static final String OUTPUT =
      """
      GPU-2ac434d3-1aca-57a0-597d-1d2effdba9f3, 24576, 23526, 37, NVIDIA GeForce RTX 3090
      GPU-cd9ee947-34d2-d0fe-93e0-2195b3f2fd52, 81920, 40960, [N/A], NVIDIA H100, PCIe
      GPU-67051dc2-cce1-4acf-d254-e76d938eda30, [N/A], [N/A], 0, NVIDIA GB10
      """;

  private static final Gpu RTX =
      new Gpu(
          "GPU-2ac434d3-1aca-57a0-597d-1d2effdba9f3",
          "NVIDIA GeForce RTX 3090",
          24_576L << 20,
          1_050L << 20,
          37,
          Gpu.Kind.DISCRETE,
          Gpu.Access.CUDA);
  private static final Gpu H100 =
      new Gpu(
          "GPU-cd9ee947-34d2-d0fe-93e0-2195b3f2fd52",
          "NVIDIA H100, PCIe",
          81_920L << 20,
          40_960L << 20,
          -1,
          Gpu.Kind.DISCRETE,
          Gpu.Access.CUDA);

  @TempDir Path directory;

  @Test
  void readsGpusWithAndWithoutMemoryOfTheirOwn() {
    assertThat(NvidiaSmi.parse(OUTPUT)).hasSize(3).startsWith(RTX, H100);
    assertThat(NvidiaSmi.parse(OUTPUT).get(2).sharesMemory()).isTrue();
    assertThat(NvidiaSmi.parse("No devices were found\n")).isEmpty();
  }

  @Test
  void countsGpusAsCudaDoes() {
    List<Gpu> all = List.of(RTX, H100);

    assertThat(NvidiaSmi.visible(all, null)).isEqualTo(all);
    assertThat(NvidiaSmi.visible(all, "1,0")).containsExactly(H100, RTX);
    assertThat(NvidiaSmi.visible(all, "GPU-cd9ee947")).containsExactly(H100);
    assertThat(NvidiaSmi.visible(all, "1,-1,0")).containsExactly(H100);
    assertThat(NvidiaSmi.visible(all, "0,7")).containsExactly(RTX);
    assertThat(NvidiaSmi.visible(all, "")).isEmpty();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void asksTheProgramOnThePath() throws Exception {
    write(
        "case $1 in *memory.total,memory.free,*) ;; *) exit 2 ;; esac; printf 'GPU-1, 8192, 7680, 3, NVIDIA L4\\n'");

    assertThat(find().read())
        .containsExactly(
            new Gpu(
                "GPU-1", "NVIDIA L4", 8L << 30, 1 << 29, 3, Gpu.Kind.DISCRETE, Gpu.Access.CUDA));
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void readsTheVersionsOfTheDriverAndOfTheVisibleCards() throws Exception {
    String script =
        """
        case $1 in
          *driver_version) echo 'GPU-1, %s' ;;
          *compute_cap) %s ;;
          *) echo 'GPU-1, 8192, 7680, 3, New'; echo 'GPU-2, 8192, 7680, 3, Old' ;;
        esac
        """;
    Map<String, String> environment =
        Map.of("PATH", directory.toString(), "CUDA_VISIBLE_DEVICES", "0");
    write(script.formatted("570.86.16", "echo 'GPU-1, 12.0'; echo 'GPU-2, 6.1'"));
    assertThat(CudaSupport.read(environment)).isEqualTo(new CudaSupport(570, List.of(12)));
    write(script.formatted("470.256.02", "exit 2"));
    assertThat(CudaSupport.read(environment)).isEqualTo(new CudaSupport(470, List.of()));
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void skipsAMalformedEntryOfThePath() throws Exception {
    write("true");
    assertThat(NvidiaSmi.find(Map.of("PATH", "/no\0path:" + directory))).isPresent();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void reportsTheDriversError() throws Exception {
    write("echo 'Failed to initialize NVML: Driver/library version mismatch'; exit 18");

    assertThatThrownBy(() -> find().read())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("Driver/library version mismatch");
  }

  @Test
  void findsNothingWithoutADriver() {
    assertThat(NvidiaSmi.find(Map.of("PATH", directory.toString()))).isEmpty();
  }

  private NvidiaSmi find() {
    return NvidiaSmi.find(Map.of("PATH", "/nowhere:" + directory)).orElseThrow();
  }

  private void write(String script) throws IOException {
    Path program = directory.resolve("nvidia-smi");
    Files.writeString(program, "#!/bin/sh\n" + script + "\n");
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
  }
}
