// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.config.DirectoryLock;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UserMeshTest {
  @TempDir Path dir;

  @Test
  void followsTheConventionOfEachSystem() {
    assertThat(UserMesh.of("Linux", Map.of(), "/u").directory())
        .isEqualTo(Path.of("/u/.local/share/rhizome/mesh"));
    assertThat(UserMesh.of("Linux", Map.of("XDG_DATA_HOME", dir.toString()), "/u").directory())
        .isEqualTo(dir.resolve("rhizome/mesh"));
    assertThat(
            UserMesh.of("Linux", Map.of("XDG_DATA_HOME", "", "HOME", dir.toString()), "unknown")
                .directory())
        .isEqualTo(dir.resolve(".local/share/rhizome/mesh"));
    assertThat(UserMesh.of("Mac OS X", Map.of(), "/u").directory())
        .isEqualTo(Path.of("/u/Library/Application Support/rhizome/mesh"));
    assertThat(UserMesh.of("Windows 11", Map.of("LOCALAPPDATA", dir.toString()), "/u").directory())
        .isEqualTo(dir.resolve("rhizome/mesh"));
  }

  @Test
  void hasAnAddressOnlyWhileItsNodeRuns() throws Exception {
    UserMesh mesh = new UserMesh(dir);
    assertThat(mesh.runningAt()).isEmpty();

    DirectoryLock lock = DirectoryLock.acquire(dir);
    mesh.announce("127.0.0.1:8011", dir);
    assertThat(mesh.runningAt()).contains("127.0.0.1:8011");

    // The process id is still in use, as it may be after a reboot.
    lock.close();
    assertThat(mesh.runningAt()).isEmpty();
  }
}
