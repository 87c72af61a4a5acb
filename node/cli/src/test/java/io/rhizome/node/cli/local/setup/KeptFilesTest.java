// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.base.config.NodeConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeptFilesTest {
  private static final String SETTINGS = "data: .\nmesh: {port: 7710}\n";

  @TempDir Path dir;

  private Path file() {
    return dir.resolve(NodeConfig.FILE);
  }

  @BeforeEach
  void startOnce() throws IOException {
    Files.writeString(file(), SETTINGS);
    KeptFiles.keep(file(), NodeConfig.load(file(), Map.of(), new TreeMap<>()));
  }

  @Test
  void restoresSettingsThatAreEmptyZeroFilledOrCutWithinALine() throws IOException {
    for (String damaged : List.of("", "\0\0\0", "data: .\nme")) {
      KeptFiles.restoreIfDamaged(Files.writeString(file(), damaged));

      assertThat(file()).hasContent(SETTINGS);
    }
  }

  @Test
  void givesTheSettingsOfTheLastStartIfTheDiskTakesNoRepair() throws IOException {
    // This directory is in the way of the temporary file.
    Files.createDirectories(dir.resolve(".rhizome.yaml.tmp/full"));

    Path source = KeptFiles.restoreIfDamaged(Files.writeString(file(), "data: .\nme"));
    NodeConfig config = ConfigReport.readCopy(source, file(), Map.of(), new TreeMap<>()).config();
    KeptFiles.keep(file(), config);

    assertThat(config.mesh().port()).isEqualTo(7710);
    assertThat(config.data().normalize()).isEqualTo(dir);
    assertThat(source).hasContent(SETTINGS);
  }

  @Test
  void leavesAnEditAlone() throws IOException {
    for (String edited : List.of("data: .\n", "data: .\nmesh: {port: 7720}\n")) {
      KeptFiles.restoreIfDamaged(Files.writeString(file(), edited));

      assertThat(file()).hasContent(edited);
    }
  }

  @Test
  void keepsAnEditThatLooksLikeDamage() throws IOException {
    byte[] edited = "data: .\nmesh: {port: 7720}\n".getBytes(StandardCharsets.UTF_16);

    KeptFiles.restoreIfDamaged(Files.write(file(), edited));

    assertThat(file()).hasContent(SETTINGS);
    assertThat(dir.resolve("rhizome.yaml.unread")).hasBinaryContent(edited);
  }
}
