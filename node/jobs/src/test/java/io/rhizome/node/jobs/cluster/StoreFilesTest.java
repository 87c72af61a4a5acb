// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.migration.StoredEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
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
  void deletesOnlyTheClassNamesThatALossOfPowerHasEmptied() throws IOException {
    StoreFiles files = new StoreFiles(directory);
    Path names = Files.createDirectories(files.ignite().resolve("db/marshaller"));
    Files.write(names.resolve("1.classname0"), new byte[0]);
    Files.write(names.resolve("2.classname0"), new byte[40]);
    Path sound = Files.writeString(names.resolve("3.classname0"), "io.rhizome.Change");

    files.deleteEmptyClassNames();

    try (var left = Files.list(names)) {
      assertThat(left).containsExactly(sound);
    }
  }

  @Test
  void aStoreThatCouldNotBeReadIsNeverDeleted() throws IOException {
    StoreFiles files = new StoreFiles(directory);
    for (int i = 1; i <= 5; i++) {
      Files.createDirectory(files.ignite());
      var _ = files.setAside(10L * i, i % 2 == 0);
      Files.createDirectory(files.ignite());
      assertThat(files.setAside(10L * i + 1, true)).exists();
    }
    try (var left = Files.list(directory)) {
      assertThat(left.map(file -> file.getFileName().toString()))
          .containsExactlyInAnyOrder(
              "ignite-damaged-10",
              "ignite-damaged-30",
              "ignite-damaged-50",
              "ignite-aside-41",
              "ignite-aside-51");
    }
  }

  @Test
  void deletesOldSecretsFromStoresAsideOnceTheirResultsAreImported() throws IOException {
    StoreFiles files = new StoreFiles(directory);
    for (String store : List.of("ignite", "ignite-aside-1", "ignite-damaged-2")) {
      Path folder = Files.createDirectories(directory.resolve(store + "/db/a/metastorage"));
      Files.writeString(folder.resolve("part-0.bin"), "\0".repeat(100_000) + "HF_TOKEN java.home");
      Files.createDirectories(directory.resolve(store + "/db/a/cache-results"));
      Files.writeString(
          Files.createDirectory(directory.resolve(store + "/wal")).resolve("0.wal"), "HF_TOKEN");
    }
    assertThat(files.needsRebuild()).isTrue();
    Path export = Files.createFile(files.newCarried(3));

    StoredEnvironment.deleteFromStoresAside(directory);
    assertThat(directory.resolve("ignite-aside-1")).exists();
    Files.delete(export);
    StoredEnvironment.deleteFromStoresAside(directory);

    assertThat(directory.resolve("ignite-aside-1")).doesNotExist();
    assertThat(directory.resolve("ignite-damaged-2/db/a/cache-results")).exists();
    try (var left = Files.walk(directory.resolve("ignite-damaged-2"))) {
      assertThat(left).allMatch(Files::isDirectory);
    }
  }

  @Test
  void theLastStoreIsKeptAlthoughTheClockWentBack() throws IOException {
    StoreFiles files = new StoreFiles(directory);
    for (long millis : new long[] {500, 400, 300}) {
      Files.createDirectory(files.ignite());
      assertThat(files.setAside(millis, true)).exists();
    }
  }

  @Test
  void aFailedProbeReportsNoPath() throws IOException {
    Path file = Files.createFile(directory.resolve("file"));
    assertThat(new StoreFiles(file).probe())
        .contains(OS.WINDOWS.isCurrentOs() ? "NoSuchFileException" : "Not a directory");
  }
}
