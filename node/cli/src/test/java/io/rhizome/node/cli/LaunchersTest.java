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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.aggregator.ArgumentsAccessor;
import org.junit.jupiter.params.provider.CsvSource;

class LaunchersTest {
  private static final Pattern OPENED_PACKAGE_OR_PROPERTY =
      Pattern.compile("\\b(java|jdk)\\.[a-z.]+/[A-Za-z.]+|-D[\\w.]+=|--[a-z-]+-access=[\\w-]+");

  @Test
  void theWindowsLauncherOpensTheSamePackagesAndSetsTheSameProperties() throws IOException {
    assertThat(flags("rhizome.cmd"))
        .contains(
            "java.base/java.nio", "-Dai.djl.offline=", "--sun-misc-unsafe-memory-access=allow")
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
  void bothLaunchersKeepCudaFromMultiplyingWithTenBits(@TempDir Path javaHome) throws IOException {
    writeJava(javaHome, "", "25");
    writeScript(javaHome.resolve("bin/java"), "echo \"TF32=$NVIDIA_TF32_OVERRIDE\"");

    assertThat(launch(javaHome, "up")).contains("TF32=0");
    assertThat(launch(javaHome, "gpu check")).contains("TF32=0");
    assertThat(Path.of("src/main/dist/bin/rhizome.cmd"))
        .content()
        .contains("set \"NVIDIA_TF32_OVERRIDE=0\"");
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
        "echo 'Picked up JAVA_TOOL_OPTIONS: -Dx=1' >&2; echo 'openjdk version \"25.0.1\"' >&2; echo \"$@\"");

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
    Files.writeString(root.resolve("release"), "JAVA_VERSION=\"25\"\n");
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

  /** Each column has the version of the Java in that place; 0.6 has installed Java 17. */
  @ParameterizedTest
  @CsvSource({
    "25, 17, 17, 17, 17, release/runtime",
    "  , 25, 25, 25, 25, installed/runtime",
    "  , 17, 26, 25, 25, home",
    "  , 17, 17, 25, 25, path",
    "  , 17,   , 17, 25, jvm/new",
    "  ,   , 17, 21, 25, jvm/new"
  })
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void aReleaseUsesTheFirstJavaThatIsNewEnough(ArgumentsAccessor row, @TempDir Path root)
      throws IOException {
    List<String> places =
        List.of("release/runtime", "installed/runtime", "home", "path", "jvm/new");
    for (int i = 0; i < places.size(); i++) {
      if (row.get(i) != null) {
        writeJava(root, places.get(i), String.valueOf(row.get(i)));
      }
    }

    assertThat(outputOf(releaseLauncher(root)).strip()).isEqualTo(row.getString(places.size()));
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
  void aReleaseThatFindsOnlyOldJavasFailsAndNamesTheRemedy(@TempDir Path root) throws Exception {
    writeJava(root, "installed/runtime", "17.0.15");
    writeJava(root, "path", "21");
    ProcessBuilder launcher = releaseLauncher(root);

    assertThat(outputOf(launcher))
        .contains(
            "needs Java 25 or newer",
            "installed/runtime/bin/java is Java 17.0.15",
            "use a package that has its own Java");
    assertThat(launcher.start().waitFor()).isOne();
  }

  /** Writes a Java that prints its place below the root. */
  private static void writeJava(Path root, String place, String version) throws IOException {
    Path home = root.resolve(place);
    writeScript(Files.createDirectories(home.resolve("bin")).resolve("java"), "echo " + place);
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"" + version + "\"\n");
  }

  /**
   * Returns the launcher of a release that came by an upgrade. It sees no Java outside the root.
   */
  private static ProcessBuilder releaseLauncher(Path root) throws IOException {
    writeJava(root, "jvm/ancient", "1.8.0");
    Path bin = Files.createDirectories(root.resolve("release/bin"));
    for (String script : List.of("rhizome", "class-archive.sh")) {
      Files.writeString(
          bin.resolve(script),
          Files.readString(Path.of("src/main/dist/bin", script))
              .replace("/usr/lib/jvm/", root + "/jvm/")
              .replace("/Library/Java/", root + "/Library/"));
    }
    ProcessBuilder launcher = new ProcessBuilder("sh", bin + "/rhizome", "version");
    Map<String, String> environment = launcher.environment();
    environment.put("RHIZOME_INSTALLATION", root + "/installed");
    environment.put("PATH", root + "/path/bin:" + System.getenv("PATH"));
    environment.put("JAVA_HOME", Files.exists(root.resolve("home")) ? root + "/home" : "");
    return launcher;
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
    Files.writeString(javaHome.resolve("release"), "JAVA_VERSION=\"25\"\n");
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
