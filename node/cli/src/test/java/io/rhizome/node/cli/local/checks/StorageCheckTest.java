// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StorageCheckTest {
  @TempDir Path home;
  @TempDir Path credentials;

  /** Leaves the state of a crash after the first file. */
  @BeforeEach
  void sealTheNodesKey() throws IOException {
    Files.writeString(key(), "k".repeat(32));
    var _ = Identity.loadOrCreate(home.resolve("identity/node.key"), DiskSeal.load(key()));
  }

  @Test
  void namesWhatAnInterruptedSealingLeftPlain() throws IOException {
    DurableFiles.replacePrivate(home.resolve("secrets/pager"), "token");
    Files.createDirectories(home.resolve("policy/raft"));
    NodeConfig config = config("");
    assertThat(StorageCheck.run(config, Map.of()).summary()).contains("pager", "raft");

    NodeSealing.seal(config, DiskSeal.load(key()));

    assertThat(StorageCheck.run(config, Map.of()).level()).hasToString("ok");
  }

  @Test
  void saysThatASealedNodeNeedsAKeyIfItSeesNone() throws IOException {
    NodeSealing.seal(config(""), DiskSeal.load(key()));
    Map<String, String> service = Map.of("CREDENTIALS_DIRECTORY", credentials.toString());

    assertThat(StorageCheck.run(config(""), Map.of()).summary()).contains("needs a key");
    assertThat(StorageCheck.run(config(""), service).summary()).startsWith("secrets are sealed;");
  }

  @Test
  void failsForAKeyThatDoesNotOpenTheNode() throws IOException {
    Files.writeString(key(), "w".repeat(32));

    CheckResult result =
        StorageCheck.run(config(""), Map.of("CREDENTIALS_DIRECTORY", credentials.toString()));

    assertThat(result.level()).hasToString("failed");
    assertThat(result.remedy()).contains("another key");
  }

  @Test
  void warnsOfAKeyOnTheDeviceThatItProtects() throws IOException {
    assertThat(StorageCheck.run(config(key().toString()), Map.of()).remedy())
        .contains("another device");
  }

  private Path key() {
    return credentials.resolve(DiskSeal.CREDENTIAL);
  }

  private NodeConfig config(String sealKey) {
    return ConfigReport.withoutFile(
            home,
            sealKey.isEmpty()
                ? Map.of()
                : Map.of("RHIZOME_STORAGE_SEAL_KEY", sealKey, "RHIZOME_STORAGE_ENCRYPTED", "false"))
        .config();
  }
}
