// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FreeMemoryTest {
  private static final long MIB = 1 << 20;

  @TempDir Path root;
  private FreeMemory memory;

  @BeforeEach
  void aMachineWithAGibibyteLeft() throws IOException {
    memory = new FreeMemory(root.resolve("proc"), root.resolve("cgroup"));
    write("proc/meminfo", "MemTotal:  4194304 kB\nMemAvailable:  1048576 kB\n");
  }

  private void write(String file, String text) throws IOException {
    Files.createDirectories(root.resolve(file).getParent());
    Files.writeString(root.resolve(file), text);
  }

  @Test
  void theTotalIsThatOfTheMachineOrItsCgroup() throws IOException {
    assertThat(memory.totalBytes()).isEqualTo(4096 * MIB);
    write("proc/self/cgroup", "0::/\n");
    write("cgroup/memory.max", 800 * MIB + "\n");
    write("cgroup/memory.current", 600 * MIB + "\n");
    assertThat(memory.totalBytes()).isEqualTo(800 * MIB);
  }

  @Test
  void reportsAvailableMemoryWithoutACgroup() throws IOException {
    assertThat(memory.bytes()).isEqualTo(1024 * MIB);
    write("proc/self/cgroup", "0::/\n");
    assertThat(memory.bytes()).isEqualTo(1024 * MIB);
  }

  @Test
  void usesTheTightestCgroupAndCountsPageCacheAsFree() throws IOException {
    write("proc/self/cgroup", "0::/outer/inner\n");
    write("cgroup/outer/memory.max", 800 * MIB + "\n");
    write("cgroup/outer/memory.current", 600 * MIB + "\n");
    write("cgroup/outer/memory.stat", "anon 1\nfile " + 150 * MIB + "\nshmem " + 50 * MIB + "\n");
    write("cgroup/outer/inner/memory.max", "max\n");

    assertThat(memory.bytes()).isEqualTo(300 * MIB);
  }

  @Test
  void readsTheFirstVersionOfControlGroupsToo() throws IOException {
    write("proc/self/cgroup", "5:cpu,memory:/node\n1:name=systemd:/\n");
    write("cgroup/memory/node/memory.limit_in_bytes", 500 * MIB + "\n");
    write("cgroup/memory/node/memory.usage_in_bytes", 400 * MIB + "\n");

    assertThat(memory.bytes()).isEqualTo(100 * MIB);

    write(
        "cgroup/memory/node/memory.stat",
        "cache 0\nshmem 0\ntotal_cache " + 80 * MIB + "\ntotal_shmem " + 30 * MIB + "\n");
    assertThat(memory.bytes()).isEqualTo(150 * MIB);
  }

  @Test
  void staysBelowTheLimitAtWhichTheKernelThrottles() throws IOException {
    write("proc/self/cgroup", "0::/\n");
    write("cgroup/memory.max", "max\n");
    write("cgroup/memory.high", 700 * MIB + "\n");
    write("cgroup/memory.current", 600 * MIB + "\n");

    assertThat(memory.bytes()).isEqualTo(100 * MIB);
    assertThat(memory.totalBytes()).isEqualTo(700 * MIB);
  }

  @Test
  void refusesAModelThatDoesNotFitAndSaysByHowMuch() {
    assertThatCode(() -> memory.requireFor(model(900 * MIB), 0)).doesNotThrowAnyException();
    assertThatThrownBy(() -> memory.requireFor(model(1000 * MIB), 0))
        .isInstanceOf(InferenceException.class)
        .hasMessageContaining("'large' takes about 1100 MiB")
        .hasMessageContaining("has 1024 MiB left");
  }

  @Test
  void reservesTheHeapAndBuffersButAtMostAThirdOfTheCgroup() throws IOException {
    assertThat(memory.reserveBytes(256 * MIB, 24 * MIB)).isEqualTo(360 * MIB);
    assertThat(memory.reserveBytes(256 * MIB, 200 * MIB)).isEqualTo(184 * MIB);

    write("proc/self/cgroup", "0::/\n");
    write("cgroup/memory.max", 192 * MIB + "\n");
    assertThat(memory.reserveBytes(256 * MIB, 24 * MIB)).isEqualTo(40 * MIB);
    assertThat(memory.reserveBytes(256 * MIB, 100 * MIB)).isEqualTo(16 * MIB);
  }

  @Test
  void theReserveIsConstantIfTheSystemReportsNoMemory() {
    FreeMemory unknown = new FreeMemory(root.resolve("none"), root.resolve("none"));

    assertThat(unknown.reserveBytes(256 * MIB, 24 * MIB)).isEqualTo(384 * MIB);
  }

  @Test
  void aModelMustLeaveHalfOfTheReserveUnlessItIsTiny() {
    assertThat(memory.lackingBytes(model(800 * MIB), 360 * MIB)).isEqualTo(36 * MIB);
    assertThatThrownBy(() -> memory.requireFor(model(800 * MIB), 360 * MIB))
        .hasMessageContaining("requests need 180 MiB");
    assertThat(memory.lackingBytes(model(MIB), 4000 * MIB)).isNegative();
  }

  private static Manifest model(long bytes) {
    Manifest.File file = new Manifest.File("model.pt", bytes, Digest.sha256(new byte[0]));
    List<TensorSpec> x = List.of(TensorSpec.parse("x:FP32[-1]"));
    return new Manifest("large", 1, "pytorch", List.of(file), x, x, new TreeMap<>());
  }
}
