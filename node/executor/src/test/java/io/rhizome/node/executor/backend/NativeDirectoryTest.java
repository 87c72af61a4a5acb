// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NativeDirectoryTest {
  @Test
  void theInnermostAndLatestMountDecides() {
    List<String> mounts =
        List.of(
            "a / ext4 ro 0 0",
            "b /tmp tmpfs rw 0 0",
            "c /tmp tmpfs rw,noexec 0 0",
            "d /tmp/run tmpfs rw 0 0");

    assertThat(NativeDirectory.isNoexec("/tmp", mounts)).isTrue();
    assertThat(NativeDirectory.isNoexec("/tmp/runner", mounts)).isTrue();
    assertThat(NativeDirectory.isNoexec("/tmp/run/a", mounts)).isFalse();
    assertThat(NativeDirectory.isNoexec("/home", mounts)).isFalse();
  }

  @Test
  void namesADirectoryThatCannotBeMade(@TempDir Path dir) throws IOException {
    Path file = Files.createFile(dir.resolve("file"));

    assertThat(NativeDirectory.findFault(file.resolve("cache/a.so")).orElseThrow())
        .contains(file + ", which is no writable directory");
  }
}
