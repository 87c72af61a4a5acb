// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.cli.CliRun;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Covers the checks that need no systemd. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "systemd runs on Linux")
class JoinServiceOptionTest {
  @Test
  void theDirectoryNamesTheService() {
    assertThat(SystemdService.of(null).directory()).isEqualTo(Path.of("/var/lib/rhizome/node"));
    assertThat(SystemdService.of(Path.of("/var/lib/rhizome/gate-2/")).unit())
        .isEqualTo("rhizome@gate-2");
  }

  @Test
  void refusesADirectoryThatTheUnitCannotRun() {
    for (String dir : List.of("/", "/srv/node", "/var/lib/rhizome/a/b", "/var/lib/rhizome/a b")) {
      CliRun run = CliRun.of("join", "TOKEN", dir, "--service");
      assertThat(run.status()).isEqualTo(1);
      assertThat(run.err()).contains("cannot run a node in " + dir, "/var/lib/rhizome/NAME");
    }
  }

  @Test
  void letsTheUnitsUserReachItsDirectory(@TempDir Path dir) throws IOException {
    SystemdService.createParent(dir.resolve("rhizome/node"));

    assertThat(Files.getPosixFilePermissions(dir.resolve("rhizome")))
        .contains(PosixFilePermission.OTHERS_EXECUTE);
  }

  @Test
  void acceptsANewFileSystemAndTheRestOfAnInterruptedJoin(@TempDir Path dir) throws IOException {
    Files.createDirectory(dir.resolve("lost+found"));
    Files.createFile(dir.resolve(".rhizome.yaml.tmp"));
    JoinCommand.requireUnusedDirectory(dir);

    Files.createFile(dir.resolve("notes"));
    assertThatThrownBy(() -> JoinCommand.requireUnusedDirectory(dir))
        .hasMessageContaining("is not empty");
  }

  @Test
  void needsADirectoryOrAService() {
    CliRun run = CliRun.of("join", "TOKEN");
    assertThat(run.status()).isEqualTo(2);
    assertThat(run.err()).contains("missing DIR");
  }

  @Test
  void refusesToStartTheNodeTwice() {
    CliRun run = CliRun.of("join", "TOKEN", "--service", "--up");
    assertThat(run.status()).isEqualTo(2);
    assertThat(run.err()).contains("not both");
  }
}
