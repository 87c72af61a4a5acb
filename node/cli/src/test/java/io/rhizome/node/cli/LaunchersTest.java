// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class LaunchersTest {
  private static final Pattern OPENED_PACKAGE_OR_PROPERTY =
      Pattern.compile("\\b(java|jdk)\\.[a-z.]+/[A-Za-z.]+|-D[\\w.]+=");

  @Test
  void theWindowsLauncherOpensTheSamePackagesAndSetsTheSameProperties() throws IOException {
    assertThat(flags("rhizome.cmd"))
        .contains("java.base/java.nio", "-Dai.djl.offline=")
        .hasSameElementsAs(flags("rhizome"));
  }

  private static List<String> flags(String launcher) throws IOException {
    String text = Files.readString(Path.of("src/main/dist/bin", launcher));
    return OPENED_PACKAGE_OR_PROPERTY.matcher(text).results().map(MatchResult::group).toList();
  }
}
