// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UserMeshTest {
  @TempDir Path dir;

  @Test
  void followsTheConventionOfEachSystem() {
    assertThat(UserMesh.of("Linux", Map.of(), "/u").directory())
        .hasToString("/u/.local/share/rhizome/mesh");
    assertThat(UserMesh.of("Linux", Map.of("XDG_DATA_HOME", "/x"), "/u").directory())
        .hasToString("/x/rhizome/mesh");
    assertThat(UserMesh.of("Linux", Map.of("XDG_DATA_HOME", "", "HOME", "/h"), "?").directory())
        .hasToString("/h/.local/share/rhizome/mesh");
    assertThat(UserMesh.of("Mac OS X", Map.of(), "/u").directory())
        .hasToString("/u/Library/Application Support/rhizome/mesh");
    assertThat(UserMesh.of("Windows 11", Map.of("LOCALAPPDATA", "/l"), "/u").directory())
        .hasToString("/l/rhizome/mesh");
  }

  @Test
  void hasAnAddressOnlyWhileItsProcessLives() throws Exception {
    UserMesh mesh = new UserMesh(dir);
    assertThat(mesh.runningAt()).isEmpty();

    mesh.announce("127.0.0.1:8011");
    assertThat(mesh.runningAt()).contains("127.0.0.1:8011");

    Files.writeString(dir.resolve("last-run"), Integer.MAX_VALUE + "\n127.0.0.1:8011\n");
    assertThat(mesh.runningAt()).isEmpty();
  }
}
