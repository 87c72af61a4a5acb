// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableFilesTest {
  @Test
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
}
