// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LaunchersTest {
  private static final Pattern OPENED_PACKAGE_OR_PROPERTY =
      Pattern.compile("\\b(java|jdk)\\.[a-z.]+/[A-Za-z.]+|-D[\\w.]+=");

  @Test
  void theWindowsLauncherOpensTheSamePackagesAndSetsTheSameProperties() throws IOException {
    assertThat(flags("rhizome.cmd"))
        .contains("java.base/java.nio", "-Dai.djl.offline=")
        .hasSameElementsAs(flags("rhizome"));
  }

  @Test
  void sealMayUseTheReflectionThatAVotersLogNeeds(@TempDir Path javaHome) throws IOException {
    Path java = Files.createDirectory(javaHome.resolve("bin")).resolve("java");
    Files.writeString(java, "#!/bin/sh\necho \"$@\"\n");
    Files.setPosixFilePermissions(java, PosixFilePermissions.fromString("rwx------"));
    Files.writeString(javaHome.resolve("release"), "JAVA_VERSION=\"17\"\n");
    ProcessBuilder launcher = new ProcessBuilder("sh", "src/main/dist/bin/rhizome", "seal", "DIR");
    launcher.environment().put("JAVA_HOME", javaHome.toString());

    assertThat(launcher.redirectErrorStream(true).start().getInputStream())
        .asString(StandardCharsets.UTF_8)
        .contains(
            "--add-opens=java.base/java.util=",
            "--add-opens=java.base/java.util.concurrent.atomic=");
    assertThat(Path.of("src/main/dist/bin/rhizome.cmd"))
        .content()
        .contains("\"seal\" call :node_flags");
  }

  private static List<String> flags(String launcher) throws IOException {
    String text = Files.readString(Path.of("src/main/dist/bin", launcher));
    return OPENED_PACKAGE_OR_PROPERTY.matcher(text).results().map(MatchResult::group).toList();
  }
}
