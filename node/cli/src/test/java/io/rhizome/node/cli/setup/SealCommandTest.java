// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.cli.CliRun;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.storage.NodeSealing;
import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SealCommandTest {
  @TempDir Path dir;

  @Test
  void completesASealingThatCrashedWhileItWroteTheNodesKey() throws IOException {
    Path home = dir.resolve("node");
    Identity identity = Identity.loadOrCreate(home.resolve("identity/node.key"));
    Files.writeString(home.resolve("identity/.node.key.tmp"), "rhizome-sea");
    Files.writeString(home.resolve("rhizome.yaml"), "identity: {meshKey: ../mesh.key}");
    DurableFiles.replacePrivate(home.resolve("mesh.key"), "a copy that no setting names");
    Path key = Files.writeString(dir.resolve("key"), "k".repeat(32));

    CliRun run = CliRun.of("seal", home.toString(), "--set", "storage.sealKey=" + key);

    assertThat(run.status()).as(run.err()).isZero();
    assertThat(NodeSealing.nodeId(home)).isEqualTo(identity.nodeId());
    assertThat(home.resolve("identity/.node.key.tmp")).doesNotExist();
    assertThat(DiskSeal.isSealed(Files.readAllBytes(home.resolve("mesh.key")))).isTrue();
  }

  @Test
  void refusesRootInTheDirectoryOfAnotherUser() {
    SealCommand.refuseRoot("root", "root");
    SealCommand.refuseRoot("rhizome", "rhizome");
    assertThatThrownBy(() -> SealCommand.refuseRoot("root", "rhizome"))
        .hasMessageContaining("run this command as rhizome");
  }
}
