// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class DurableFilesTest {
  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void aPrivateFileDoesNotInheritThePermissionsOfALeftover(@TempDir Path directory)
      throws IOException {
    Path key = directory.resolve("new/key");
    DurableFiles.replacePrivate(key, "first");
    Path leftover = Files.writeString(key.resolveSibling(".key.tmp"), "half written");
    Files.setPosixFilePermissions(leftover, PosixFilePermissions.fromString("rw-r--r--"));
    DurableFiles.replacePrivate(key, "second");
    assertThat(key).hasContent("second");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(key)))
        .isEqualTo("rw-------");
  }

  @Test
  void writersOfOneFileAllSucceedAndNeverPublishAPartOfAnother(@TempDir Path directory)
      throws Exception {
    Path file = directory.resolve("copy");
    List<Callable<Integer>> writers = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      writers.add(() -> {
        DurableFiles.replace(file, new byte[100_000]);
        return Files.readAllBytes(file).length;
      });
    }
    ExecutorService threads = Executors.newFixedThreadPool(4);
    try {
      for (Future<Integer> length : threads.invokeAll(writers)) {
        assertThat(length.get()).isEqualTo(100_000);
      }
    } finally {
      threads.shutdown();
    }
    assertThat(directory.toFile().list()).containsExactly("copy");
  }

  @Test
  void aFailedWriteLeavesNoTemporaryFile(@TempDir Path directory) throws IOException {
    Files.createDirectories(directory.resolve("copy/in-the-way"));
    assertThatIOException()
        .isThrownBy(() -> DurableFiles.replace(directory.resolve("copy"), new byte[1]));
    assertThat(directory.toFile().list()).containsExactly("copy");
  }
}
