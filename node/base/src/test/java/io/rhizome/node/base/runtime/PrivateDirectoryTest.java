// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class PrivateDirectoryTest {
  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void makesNewAndExistingDirectoriesOwnerOnly(@TempDir Path dir) throws Exception {
    Path open = Files.createDirectory(dir.resolve("open"));
    Files.setPosixFilePermissions(open, PosixFilePermissions.fromString("rwxr-xr-x"));

    for (Path directory : new Path[] {open, dir.resolve("data/new")}) {
      PrivateDirectory.create(directory);

      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(directory)))
          .isEqualTo("rwx------");
    }
  }
}
