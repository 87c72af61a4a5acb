// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.cli.CliRun;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.node.policy.sealing.SealKeyChange;
import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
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

    CliRun run = CliRun.of("node", "seal", home.toString(), "--set", "storage.sealKey=" + key);

    assertThat(run.status()).as(run.err()).isZero();
    assertThat(NodeSealing.nodeId(home)).isEqualTo(identity.nodeId());
    assertThat(home.resolve("identity/.node.key.tmp")).doesNotExist();
    assertThat(DiskSeal.isSealed(Files.readAllBytes(home.resolve("mesh.key")))).isTrue();
  }

  private Path key(String letter) throws IOException {
    return Files.writeString(dir.resolve(letter), letter.repeat(32));
  }

  private Path sealedNode() throws IOException {
    Path home = Files.createDirectory(dir.resolve("node"));
    Files.writeString(home.resolve("rhizome.yaml"), "");
    DurableFiles.replacePrivate(home.resolve("secrets/pager"), "token");
    assertThat(seal(home, "a").status()).isZero();
    return home;
  }

  private CliRun seal(Path home, String key) throws IOException {
    return CliRun.of("node", "seal", home.toString(), "--set", "storage.sealKey=" + key(key));
  }

  private CliRun change(Path home, String from, String to) throws IOException {
    return CliRun.of(
        "node",
        "seal",
        home.toString(),
        "--set",
        "storage.sealKey=" + key(to),
        "--old-key=" + key(from));
  }

  @Test
  void changesTheKeyOfFilesThatNoSettingNamesAndCanBeRepeated() throws IOException {
    Path home = sealedNode();
    DiskSeal.load(key("a")).write(home.resolve("tls/earlier.key"), new byte[] {7});
    Files.writeString(home.resolve("secrets/.cut.tmp"), "rhizome-sealed-1\ncut");

    assertThat(change(home, "a", "b").status()).isZero();
    assertThat(change(home, "a", "b").status()).isZero();

    assertThat(DiskSeal.load(key("b")).read(home.resolve("tls/earlier.key"))).containsExactly(7);
    assertThat(seal(home, "a").err()).contains("another key", "recovery copy", "--old-key");
  }

  @Test
  void aWrongKeyChangesNothing() throws IOException {
    Path home = sealedNode();

    assertThat(change(home, "c", "b").err()).contains("the old key does not open");
    assertThat(change(home, "a", "a").err()).contains("are the same");

    assertThat(seal(home, "a").status()).isZero();
  }

  @Test
  void theNewKeyAloneCompletesAChangeThatStoppedHalfWay() throws IOException {
    Path home = sealedNode();
    // A log that cannot be read stops the change after the files. One of those is then set back.
    Path obstacle = Files.createDirectories(home.resolve("policy/raft/snapshot.sealed"));
    byte[] underOldKey = Files.readAllBytes(home.resolve("secrets/pager"));
    assertThat(change(home, "a", "b").status()).isNotZero();
    Files.delete(obstacle);
    Files.write(home.resolve("secrets/pager"), underOldKey);

    assertThat(seal(home, "a").err()).contains("was interrupted", "provide the new key");
    assertThat(change(home, "b", "c").err()).contains("was interrupted");
    assertThat(seal(home, "b").status()).isZero();

    assertThat(DiskSeal.load(key("b")).read(home.resolve("secrets/pager")))
        .asString(StandardCharsets.UTF_8)
        .isEqualTo("token");
    assertThat(SealKeyChange.isUnfinished(home)).isFalse();
  }

  @Test
  void refusesRootInTheDirectoryOfAnotherUser() {
    SealCommand.refuseRoot("root", "root");
    SealCommand.refuseRoot("rhizome", "rhizome");
    assertThatThrownBy(() -> SealCommand.refuseRoot("root", "rhizome"))
        .hasMessageContaining("run this command as rhizome");
  }
}
