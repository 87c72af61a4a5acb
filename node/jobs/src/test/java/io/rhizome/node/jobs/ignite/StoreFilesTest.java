// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.ignite;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StoreFilesTest {
  @TempDir Path directory;

  @Test
  void probingAWritableDiskSucceedsAndLeavesNoFile() throws IOException {
    assertThat(new StoreFiles(directory).probe()).isEmpty();
    try (var left = Files.list(directory)) {
      assertThat(left).isEmpty();
    }
  }

  @Test
  void aStoreThatCouldNotBeReadIsNeverDeleted() throws IOException {
    StoreFiles files = new StoreFiles(directory);
    for (int i = 1; i <= 5; i++) {
      Files.createDirectory(files.ignite());
      var unused = files.setAside(10 + i, i % 2 == 0);
      Files.createDirectory(files.ignite());
      assertThat(files.setAside(20 + i, true)).exists();
    }
    try (var left = Files.list(directory)) {
      assertThat(left.map(file -> file.getFileName().toString()))
          .containsExactlyInAnyOrder(
              "ignite-damaged-11",
              "ignite-damaged-13",
              "ignite-damaged-15",
              "ignite-aside-24",
              "ignite-aside-25");
    }
  }

  @Test
  void aFailedProbeReportsNoPath() throws IOException {
    Path file = Files.createFile(directory.resolve("file"));
    assertThat(new StoreFiles(file).probe()).contains("Not a directory");
  }
}
