// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.CliRun;
import io.rhizome.node.cli.FakeNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogsCommandTest {
  @TempDir Path dir;

  private void writeLog() throws IOException {
    Files.writeString(
        dir.resolve(NodeConfig.FILE), "api: {port: 0}\nmesh: {port: 0}\nhttp: {port: 0}\n");
    Files.writeString(
        Files.createDirectory(dir.resolve("log")).resolve("node.log"),
        """
        2027-01-01T00:00:00.000Z WARN Engine: refused «hunter2»
        2027-01-01T00:00:01.000Z INFO Engine: got «\u001b[2J»
        """);
  }

  @Test
  void readsTheFilesOfAStoppedNodeAndEscapesControlCharacters() throws IOException {
    writeLog();

    assertThat(CliRun.of("node", "logs", dir.toString(), "-n", "1").out().lines())
        .containsExactly("2027-01-01T00:00:01.000Z INFO Engine: got \\u001b[2J");
  }

  @Test
  void aReportHasTheLogWithoutItsValues() throws IOException {
    writeLog();

    assertThat(CliRun.of("doctor", dir.toString(), "--json").out())
        .contains("WARN Engine: refused {}")
        .doesNotContain("hunter2");
  }

  @Test
  void sealingDeletesThePlainLog() throws IOException {
    writeLog();
    Path key = Files.writeString(Files.createTempFile("seal", ".key"), "k".repeat(32));
    try {
      CliRun seal = CliRun.of("node", "seal", dir.toString(), "--set", "storage.sealKey=" + key);

      assertThat(seal.status()).as(seal.err()).isZero();
      assertThat(dir.resolve("log")).isEmptyDirectory();
      assertThat(CliRun.of("node", "logs", dir.toString()).err()).contains("storage.sealKey");
    } finally {
      Files.delete(key);
    }
  }

  @Test
  void refusesOptionsThatContradictEachOther() {
    assertThat(CliRun.of("node", "logs", "-n", "-1").err()).contains("at least 0, not -1");
    assertThat(CliRun.of("node", "logs", "-f", "--previous").err()).contains("leave out");
    assertThat(CliRun.of("node", "logs", "-f", "dir").err()).contains("ask a running node");
    assertThat(CliRun.of("doctor", "--on", "ship", "dir").err()).contains("ask a running node");
  }

  @Test
  void asksForAnUpgradeOfANodeThatLacksTheService() throws Exception {
    FakeNode old = new FakeNode(dir);
    try {
      String key = "--operator-key=" + dir.resolve("operator.key");

      assertThat(CliRun.of("node", "logs", "--node", old.address, key).err()).contains("upgrade");
      assertThat(CliRun.of("doctor", "--node", old.address, key).err()).contains("upgrade");
    } finally {
      old.stop();
    }
  }
}
