// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.platform;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class FileModesTest {
  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void aFileIsSharedIfItsGroupOrOthersHaveAnyRight(@TempDir Path dir) throws IOException {
    Path key = dir.resolve("key");
    DurableFiles.replacePrivate(key, "secret");
    assertThat(FileModes.isShared(key)).isFalse();

    FileModes.set(key, "rwx------");
    assertThat(FileModes.isShared(key)).isFalse();
    FileModes.set(key, "rw-r-----");
    assertThat(FileModes.isShared(key)).isTrue();
    FileModes.set(key, "rw------x");
    assertThat(FileModes.isShared(key)).isTrue();
  }

  /** Like Windows, a zip file has no modes, and its directories cannot be opened. */
  @Test
  void aSecretIsWrittenOnAFileSystemWithoutModes(@TempDir Path dir) throws IOException {
    try (FileSystem zip = FileSystems.newFileSystem(dir.resolve("z.zip"), Map.of("create", true))) {
      Path key = zip.getPath("/identity/key");
      assertThat(FileModes.isPosix(key)).isFalse();

      DurableFiles.replacePrivate(key, "secret");
      FileModes.set(key, "rw-r--r--");

      assertThat(Files.readString(key)).isEqualTo("secret");
      assertThat(FileModes.isShared(key)).isFalse();
    }
  }
}
