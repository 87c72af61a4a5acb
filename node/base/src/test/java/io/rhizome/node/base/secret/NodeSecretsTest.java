// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.secret;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.keys.DiskSeal;
import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class NodeSecretsTest {
  @TempDir Path node;

  @Test
  void readsTheVariableOrElseTheCurrentFile() throws IOException {
    NodeSecrets secrets = new NodeSecrets(node, Map.of("RHIZOME_SECRET_A_B", "one"), DiskSeal.NONE);
    assertThat(secrets.read("a-b")).isEqualTo("one");
    assertThatThrownBy(() -> secrets.read("c")).hasMessageContaining("RHIZOME_SECRET_C");
    DurableFiles.replacePrivate(node.resolve("secrets/c"), "two\n");
    assertThat(secrets.read("c")).isEqualTo("two");
  }

  @Test
  void reachesNoOtherFile() throws IOException {
    DurableFiles.replacePrivate(node.resolve("other"), "one");
    Files.createDirectory(node.resolve("secrets"));
    for (String name : List.of("../other", node.resolve("other").toString(), "", "a\n")) {
      assertThatThrownBy(() -> new NodeSecrets(node, Map.of(), DiskSeal.NONE).read(name))
          .hasMessageContaining("a secret's name");
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void refusesAnUnusableSecretWithoutQuotingIt() throws IOException {
    NodeSecrets secrets = new NodeSecrets(node, Map.of(), DiskSeal.NONE);
    Path file = node.resolve("secrets/a");
    DurableFiles.replacePrivate(file, "hunter\n2");
    assertThatThrownBy(() -> secrets.read("a"))
        .hasMessageContaining("one line")
        .hasMessageNotContaining("hunter");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
    assertThatThrownBy(() -> secrets.read("a")).hasMessageContaining("chmod 600");
  }
}
