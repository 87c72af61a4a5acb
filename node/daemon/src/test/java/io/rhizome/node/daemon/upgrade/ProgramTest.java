// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ProgramTest {
  @TempDir Path home;

  @Test
  void switchesOnlyWithALoaderAndOutsideTheImage() throws IOException {
    Program program = new Program(home, home);
    assertThat(program.obstacle()).isEqualTo(StageReason.NO_LOADER);

    Files.createDirectory(home.resolve("bin"));
    Files.createFile(program.loader());
    assertThat(program.obstacle()).isEqualTo(StageReason.NONE);

    Files.createFile(home.resolve("CONTAINER"));
    assertThat(program.obstacle()).isEqualTo(StageReason.CONTAINER);
    assertThat(program.obstacle().text).contains("container", "image");
  }

  @Test
  void theImageMarksItsInstallation() throws IOException {
    assertThat(Files.readString(Path.of("../../deploy/Dockerfile")))
        .contains(">/opt/rhizome/CONTAINER");
  }
}
