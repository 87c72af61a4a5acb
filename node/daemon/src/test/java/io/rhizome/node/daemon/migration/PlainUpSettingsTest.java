// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.base.config.NodeConfig.EngineSearch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PlainUpSettingsTest {
  private static final String OLD = "# My notes.\nnode:\n  name: node-1\n";
  private static final List<Integer> PORTS = List.of(11434, 8080, 1234, 8000, 30000);
  private static final EngineSearch ONCE = new EngineSearch(PORTS, false);

  @TempDir Path dir;

  @ParameterizedTest
  @ValueSource(strings = {OLD, "node:\r\n  name: node-1\r\n", "node: {name: node-1} # no newline"})
  void appendsTheImpliedSearchOnce(String old) throws IOException {
    Path file = write(old);

    assertThat(PlainUpSettings.migrate(file, file, Map.of())).isEmpty();

    String migrated = Files.readString(file);
    assertThat(migrated).startsWith(old);
    assertThat(read(file, Map.of())).isEqualTo(ONCE);
    assertThat(start(file)).isEqualTo(ONCE);
    assertThat(file).hasContent(migrated);
  }

  @Test
  void keepsWhatTheFileSaysOfTheSearch() throws IOException {
    assertThat(start(write(OLD + "engineSearch:\n  repeat: true\n")))
        .isEqualTo(new EngineSearch(PORTS, true));
    assertThat(start(write(OLD + "engineSearch:\n  ports: []\n")).ports()).isEmpty();
  }

  @Test
  void leavesTheSettingsOfAPairedMachineAlone() throws IOException {
    String paired = OLD + "identity:\n  authority: ../ca.key\n";
    Path file = write(paired);

    assertThat(PlainUpSettings.migrate(file, file, Map.of())).isEmpty();
    assertThat(file).hasContent(paired);
  }

  @Test
  void completesAfterACrashThatLeftHalfOfTheNewFile() throws IOException {
    Path file = write(OLD);
    Path half = Files.writeString(dir.resolve(".rhizome.yaml.tmp"), OLD + "\n# The sea");

    assertThat(PlainUpSettings.migrate(file, file, Map.of())).isEmpty();

    assertThat(read(file, Map.of())).isEqualTo(ONCE);
    assertThat(half).doesNotExist();
  }

  @Test
  void searchesAllTheSameIfTheDiskTakesNoWrite() throws IOException {
    Path file = write(OLD);
    Files.createDirectories(dir.resolve(".rhizome.yaml.tmp/in-the-way"));

    assertThat(start(file)).isEqualTo(ONCE);
    Map<String, String> own = Map.of("RHIZOME_ENGINE_SEARCH_PORTS", "9");
    assertThat(read(file, PlainUpSettings.migrate(file, file, own)).ports()).containsExactly(9);
    assertThat(file).hasContent(OLD);
  }

  @ParameterizedTest
  @ValueSource(strings = {"{node: {name: node-1}}\n", OLD + "...\n", "  node: {name: node-1}\n"})
  void neverBreaksAFileThatTakesNoFurtherLines(String old) throws IOException {
    Path file = write(old);

    assertThat(start(file)).isEqualTo(ONCE);
    assertThat(file).hasContent(old);
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "links need a privilege")
  void keepsALinkToTheSettings() throws IOException {
    Path target = Files.writeString(dir.resolve("dotfile.yaml"), OLD);
    Path file = Files.createSymbolicLink(dir.resolve("rhizome.yaml"), target);

    assertThat(PlainUpSettings.migrate(file, file, Map.of())).isEmpty();

    assertThat(file).isSymbolicLink();
    assertThat(read(target, Map.of())).isEqualTo(ONCE);
  }

  private Path write(String text) throws IOException {
    return Files.writeString(dir.resolve("rhizome.yaml"), text);
  }

  private static EngineSearch start(Path file) throws IOException {
    return read(file, PlainUpSettings.migrate(file, file, Map.of()));
  }

  private static EngineSearch read(Path file, Map<String, String> environment) throws IOException {
    return ConfigReport.read(file, environment, new TreeMap<>()).config().engineSearch();
  }
}
