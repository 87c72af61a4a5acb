// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.cli.CliRun;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Covers the checks that need no systemd. */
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
