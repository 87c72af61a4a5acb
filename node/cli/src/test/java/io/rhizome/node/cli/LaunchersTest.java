// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class LaunchersTest {
  private static final Pattern OPENED_PACKAGE_OR_PROPERTY =
      Pattern.compile("\\b(java|jdk)\\.[a-z.]+/[A-Za-z.]+|-D[\\w.]+=");

  @Test
  void theWindowsLauncherOpensTheSamePackagesAndSetsTheSameProperties() throws IOException {
    assertThat(flags("rhizome.cmd"))
        .contains("java.base/java.nio", "-Dai.djl.offline=", "-Dfile.encoding=")
        // On Unix, the locale sets the encoding.
        .filteredOn(flag -> !flag.equals("-Dfile.encoding="))
        .hasSameElementsAs(
            flags("rhizome").stream().filter(flag -> !flag.equals("-Duser.home=")).toList());
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void javasHomeIsThatOfTheEnvironment(@TempDir Path javaHome) throws IOException {
    assertThat(javaArguments(javaHome, "Linux", "up")).contains("-Duser.home=" + javaHome + " ");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void scriptsPrintTheirHelpWithoutABuild() throws Exception {
    for (String script : List.of("demo", "image", "package", "base-image", "install")) {
      ProcessBuilder help = new ProcessBuilder("sh", "../../deploy/" + script, "--help");
      assertThat(outputOf(help)).contains("deploy/" + script + " [");
      assertThat(help.start().waitFor()).as(script).isZero();
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void sealAndLeaveMayUseTheReflectionThatAVotersLogNeeds(@TempDir Path javaHome)
      throws IOException {
    for (String command : List.of("node seal", "leave")) {
      assertThat(javaArguments(javaHome, "Linux", command))
          .contains(
              "--add-opens=java.base/java.util=",
              "--add-opens=java.base/java.util.concurrent.atomic=");
      assertThat(Path.of("src/main/dist/bin/rhizome.cmd"))
          .content()
          .contains("\"" + command.replace("node ", "") + "\" call :node_flags");
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void bothLaunchersStartANodeWithTheHeapThatItsSizingExpects(@TempDir Path javaHome)
      throws IOException {
    String[] flags = {"-Xms32m", "-XX:NewSize=8m", "-XX:NewRatio=8", "-XX:-ShrinkHeapInSteps"};

    assertThat(javaArguments(javaHome, "Linux", "up")).contains(flags).doesNotContain("FreeRatio");
    assertThat(Path.of("src/main/dist/bin/rhizome.cmd")).content().contains(flags);
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void mapsThreadPrioritiesToNiceValuesOnLinuxOnly(@TempDir Path javaHome) throws IOException {
    assertThat(javaArguments(javaHome, "Linux", "up"))
        .contains("-XX:ThreadPriorityPolicy=1", "-XX:JavaPriority9_To_OSPriority=0");
    assertThat(javaArguments(javaHome, "Darwin", "up"))
        .contains("Main up")
        .doesNotContain("Priority");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void readsTheVersionOfAShimThatFirstPrintsItsOptions(@TempDir Path javaHome) throws IOException {
    writeScript(
        Files.createDirectories(javaHome.resolve("bin")).resolve("java"),
        "echo 'Picked up JAVA_TOOL_OPTIONS: -Dx=1' >&2; echo 'openjdk version \"22.0.1\"' >&2; echo \"$@\"");

    assertThat(launch(javaHome, "status")).contains("--enable-native-access", "Main status");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void commandsRunAnUpgradedReleaseExceptDoctorAndOnRequest(@TempDir Path directory)
      throws IOException {
    Path root = directory.toRealPath();
    Path bin = Files.createDirectories(root.resolve("bin"));
    for (String script : List.of("rhizome", "class-archive.sh")) {
      Files.copy(Path.of("src/main/dist/bin", script), bin.resolve(script));
    }
    writeScript(bin.resolve("java"), "echo installed");
    Files.writeString(root.resolve("release"), "JAVA_VERSION=\"17\"\n");
    Files.createFile(
        Files.createDirectory(root.resolve("lib")).resolve("rhizome-node-cli-0.5.0.jar"));
    Path releases = root.resolve("rhizome/mesh/node-1/releases");
    writeScript(
        Files.createDirectories(releases.resolve("ab/bin")).resolve("rhizome"), "echo upgraded");
    Files.writeString(
        releases.resolve("current"), "release=ab\nhome=" + root + "\ninstalled=0.5.0\n");

    assertThat(launchAtHome(root, "", "status")).isEqualTo("upgraded");
    assertThat(launchAtHome(root, "", "doctor")).isEqualTo("installed");
    assertThat(launchAtHome(root, "installed", "status")).isEqualTo("installed");
    Files.createFile(releases.resolve("starts.failed"));
    assertThat(launchAtHome(root, "", "status")).isEqualTo("installed");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void aReleaseWithoutJavaUsesThatOfTheInstallation(@TempDir Path installation) throws IOException {
    Path runtime = installation.resolve("runtime");
    writeScript(Files.createDirectories(runtime.resolve("bin")).resolve("java"), "echo installed");
    Files.writeString(runtime.resolve("release"), "JAVA_VERSION=\"17\"\n");
    ProcessBuilder launcher = new ProcessBuilder("sh", "src/main/dist/bin/rhizome", "version");
    launcher.environment().put("RHIZOME_INSTALLATION", installation.toString());

    assertThat(outputOf(launcher).strip()).isEqualTo("installed");
  }

  private static String launchAtHome(Path root, String release, String command) throws IOException {
    ProcessBuilder launcher = new ProcessBuilder("sh", root + "/bin/rhizome", command);
    launcher
        .environment()
        .putAll(
            Map.of(
                "JAVA_HOME",
                root.toString(),
                "XDG_DATA_HOME",
                root.toString(),
                "RHIZOME_RELEASE",
                release,
                "RHIZOME_JAVA_OPTS",
                "-Xshare:auto"));
    return outputOf(launcher).strip();
  }

  /** Returns what the launcher passes to Java on the system that {@code uname} calls so. */
  private static String javaArguments(Path javaHome, String system, String command)
      throws IOException {
    Path bin = Files.createDirectories(javaHome.resolve("bin"));
    writeScript(bin.resolve("java"), "echo \"$@\"");
    writeScript(bin.resolve("uname"), "echo " + system);
    Files.writeString(javaHome.resolve("release"), "JAVA_VERSION=\"17\"\n");
    return launch(javaHome, command);
  }

  private static String launch(Path javaHome, String command) throws IOException {
    ProcessBuilder launcher =
        new ProcessBuilder(("sh src/main/dist/bin/rhizome " + command + " DIR").split(" ", -1));
    launcher.environment().put("JAVA_HOME", javaHome.toString());
    launcher.environment().put("PATH", javaHome.resolve("bin") + ":" + System.getenv("PATH"));
    launcher.environment().put("HOME", javaHome.toString());
    launcher.environment().remove("RHIZOME_JAVA_OPTS");
    return outputOf(launcher);
  }

  private static String outputOf(ProcessBuilder launcher) throws IOException {
    try (InputStream output = launcher.redirectErrorStream(true).start().getInputStream()) {
      return new String(output.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static void writeScript(Path file, String line) throws IOException {
    Files.writeString(file, "#!/bin/sh\n" + line + "\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
  }

  private static List<String> flags(String launcher) throws IOException {
    String text = Files.readString(Path.of("src/main/dist/bin", launcher));
    return OPENED_PACKAGE_OR_PROPERTY.matcher(text).results().map(MatchResult::group).toList();
  }
}
