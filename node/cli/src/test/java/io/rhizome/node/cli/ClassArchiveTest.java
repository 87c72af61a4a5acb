// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.Patience;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs the launcher with a stand-in for Java, which prints its arguments or writes an archive. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
class ClassArchiveTest {
  private static final String NO_ARCHIVE = "-Xshare:auto";

  /** A dump waits while the file {@code hold} exists, and fails if {@code broken} does. */
  private static final String JAVA =
      """
      [ "$1" = -Xshare:dump ] || { echo "$@"; exit; }
      for word; do archive=${word#-XX:SharedArchiveFile=}; done
      echo classes >"$archive"
      echo dump >>"$JAVA_HOME/dumps"
      while [ -e "$JAVA_HOME/hold" ]; do sleep 0.05; done
      [ ! -e "$JAVA_HOME/broken" ]
      """;

  @TempDir Path dir;
  private Path lib = Path.of("");
  private Path jdk = Path.of("");
  private Path cache = Path.of("");

  @BeforeEach
  void install() throws IOException {
    dir = dir.toRealPath();
    lib = Files.createDirectories(dir.resolve("rhizome/lib"));
    jdk = Files.createDirectories(dir.resolve("jdk"));
    cache = dir.resolve(".cache/rhizome-classes");
    Path bin = Files.createDirectories(dir.resolve("rhizome/bin"));
    for (String script : List.of("rhizome", "class-archive.sh")) {
      Files.copy(Path.of("src/main/dist/bin", script), bin.resolve(script));
    }
    Files.writeString(lib.resolve("a.jar"), "a");
    Files.writeString(lib.resolve("classes.list"), "java/lang/Object\n");
    Files.writeString(jdk.resolve("release"), "JAVA_VERSION=\"25.0.1\"\n");
    Files.createFile(jdk.resolve("dumps"));
    writeProgram("java", JAVA);
    writeProgram("date", "echo 2030010100");
    writeProgram("df", "echo; echo disk 0 0 9000000");
    // The machine's own memory must not decide a test.
    readMachineFrom(bin.resolve("rhizome"));
    readMachineFrom(bin.resolve("class-archive.sh"));
    writeMachineFile("proc/meminfo", "MemAvailable: 4000000 kB");
    writeMachineFile("proc/self/cgroup", "0::/slice/unit");
  }

  @Test
  void theFirstCommandDoesNotWaitForTheArchiveAndOthersStartNoSecondAttempt() throws Exception {
    Files.createFile(jdk.resolve("hold"));
    try {
      assertThat(run("status")).contains(NO_ARCHIVE);
      Patience.await().until(() -> dumps() == 1);
      assertThat(run("up")).as("a start beside an incomplete archive").contains(NO_ARCHIVE);
    } finally {
      Files.delete(jdk.resolve("hold"));
    }

    awaitOnlyAnArchive();
    assertThat(run("up")).contains("-XX:SharedArchiveFile=" + classFiles(lib).get(0));
    assertThat(dumps()).isOne();
  }

  @Test
  void replacesTheArchiveAfterAnUpgradeOfAJarOrOfJava() throws Exception {
    Files.writeString(lib.resolve("classes-17-1234.jsa"), "made by release 0.6");
    run("prepare");
    run("prepare");
    Files.writeString(lib.resolve("a.jar"), "longer");
    run("prepare");
    writeProgram("java", JAVA + "# another build");

    assertThat(run("prepare")).contains("-XX:SharedArchiveFile=" + lib);
    assertThat(dumps()).isEqualTo(3);
    assertThat(classFiles(lib)).hasSize(1);
  }

  @Test
  void usesOneArchiveWhicheverLinkLeadsToJava() throws Exception {
    Path link = Files.createSymbolicLink(dir.resolve("default-java"), jdk);
    run("prepare");

    assertThat(runWith(List.of("JAVA_HOME=" + link), "prepare"))
        .contains("-XX:SharedArchiveFile=" + lib);
    assertThat(dumps()).isOne();
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs GNU's stat")
  void keepsItsArchiveOnAMacWithGnusStat() throws Exception {
    run("prepare");
    writeProgram("uname", "echo Darwin");

    assertThat(run("prepare")).contains("-XX:SharedArchiveFile=" + lib);
    assertThat(dumps()).isOne();
  }

  @Test
  void repeatsAFailedAttemptOnlyInAnotherHour() throws Exception {
    Files.createFile(jdk.resolve("broken"));
    run("status");
    Path partial = classFiles(lib).get(0).resolve("archive");
    Patience.await().until(() -> dumps() == 1 && !Files.exists(partial));
    Files.delete(jdk.resolve("broken"));

    assertThat(run("status")).contains(NO_ARCHIVE);
    writeProgram("date", "echo 2030010101");
    run("status");

    awaitOnlyAnArchive();
    assertThat(dumps()).isEqualTo(2);
  }

  @Test
  void prepareReportsAFailureAndLeavesNothing() throws Exception {
    Files.createFile(jdk.resolve("broken"));

    assertThat(run("prepare")).startsWith("rhizome: Java could not write a class archive to");
    assertThat(classFiles(lib)).isEmpty();
  }

  @Test
  void makesNoArchiveWithLittleMemory() throws Exception {
    writeMachineFile("sys/fs/cgroup/slice/unit/memory.max", "max");
    writeMachineFile("sys/fs/cgroup/slice/memory.max", "201326592");
    assertThat(run("up")).contains(NO_ARCHIVE);

    writeMachineFile("proc/self/cgroup", "4:memory:/hidden/by/docker");
    writeMachineFile("sys/fs/cgroup/memory/memory.limit_in_bytes", "201326592");
    assertThat(run("up")).contains(NO_ARCHIVE);

    writeMachineFile("proc/self/cgroup", "0::/");
    writeMachineFile("proc/meminfo", "MemAvailable: 500000 kB");
    assertThat(run("up")).contains(NO_ARCHIVE);
    assertThat(classFiles(lib)).isEmpty();
  }

  @Test
  void aBackgroundAttemptDeletesEarlierOnesButNotThatOfPrepare() throws Exception {
    Path earlier = Files.createDirectory(lib.resolve("classes-attempt-17-2029123123"));
    Path ofPrepare = Files.createDirectory(lib.resolve("classes-attempt-Ab3dEf"));
    Files.createFile(jdk.resolve("hold"));
    try {
      run("status");
      Patience.await().until(() -> dumps() == 1);

      assertThat(classFiles(lib)).contains(ofPrepare).doesNotContain(earlier);
    } finally {
      Files.delete(jdk.resolve("hold"));
    }
    awaitOnlyAnArchive();
  }

  @Test
  void aNodeWithLittleMemoryRunsWithoutTheOptimisingCompiler() throws Exception {
    String quickCompilerOnly = "-XX:TieredStopAtLevel=1";
    writeMachineFile("sys/fs/cgroup/slice/memory.max", "268435456");
    assertThat(run("up")).doesNotContain(quickCompilerOnly);

    writeMachineFile("sys/fs/cgroup/slice/memory.max", "201326592");
    assertThat(run("up")).contains(quickCompilerOnly);

    writeMachineFile("proc/self/cgroup", "0::/");
    writeMachineFile("proc/meminfo", "MemTotal: 240000 kB\nMemAvailable: 200000 kB");
    assertThat(run("up")).contains(quickCompilerOnly);
  }

  @Test
  void prepareOffersItsDumpToTheKernelBeforeAnyNode() throws Exception {
    run("prepare");

    assertThat(dir.resolve("proc/self/oom_score_adj")).hasContent("1000");
  }

  @Test
  void keepsThreeArchivesInTheCacheIfTheInstallationIsAnothers() throws Exception {
    disownInstallation();
    for (int size = 1; size <= 4; size++) {
      Files.writeString(lib.resolve("a.jar"), "a".repeat(size));
      assertThat(run("prepare")).contains("-XX:SharedArchiveFile=" + cache);
    }

    assertThat(classFiles(cache)).hasSize(3);
    assertThat(classFiles(lib)).isEmpty();
  }

  @Test
  void ignoresACacheThatOthersCanChange() throws Exception {
    disownInstallation();
    run("prepare");

    for (Path shared : List.of(cache, dir.resolve(".cache"))) {
      setMode(shared, "rwxrwx---");
      assertThat(run("status")).contains(NO_ARCHIVE);
      assertThat(run("prepare")).contains("is no private directory of yours");
      setMode(shared, "rwx------");
      assertThat(run("status")).contains("-XX:SharedArchiveFile=" + cache);
    }
    assertThat(dumps()).isOne();
  }

  @Test
  void runsWithoutAHome() throws Exception {
    disownInstallation();

    assertThat(runWith(List.of(), "status"))
        .startsWith("--enable-native-access")
        .contains(NO_ARCHIVE);
  }

  @Test
  void leavesSharingToAUserWhoChoosesIt() throws Exception {
    runWith(List.of("RHIZOME_JAVA_OPTS=-Xshare:off"), "status");

    assertThat(classFiles(lib)).isEmpty();
  }

  /** Makes lib/ look read-only to the launcher, even if root runs the test. */
  private void disownInstallation() throws IOException {
    Path script = dir.resolve("rhizome/bin/class-archive.sh");
    Files.writeString(script, Files.readString(script).replace("[ -w \"$home/lib\" ]", "false"));
  }

  private void readMachineFrom(Path script) throws IOException {
    Files.writeString(script, Files.readString(script).replaceAll("/(proc|sys)/", dir + "$0"));
  }

  private void writeMachineFile(String name, String line) throws IOException {
    Path file = dir.resolve(name);
    Files.createDirectories(file.resolveSibling(""));
    Files.writeString(file, line + "\n");
  }

  private void writeProgram(String name, String text) throws IOException {
    Path file = Files.createDirectories(jdk.resolve("bin")).resolve(name);
    Files.writeString(file, "#!/bin/sh\n" + text + "\n");
    setMode(file, "rwx------");
  }

  private static void setMode(Path file, String mode) throws IOException {
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString(mode));
  }

  private String run(String command) throws IOException {
    return runWith(List.of("HOME=" + dir), command);
  }

  /** Reads the launcher's output to its end, which a background process must not hold up. */
  private String runWith(List<String> variables, String command) throws IOException {
    List<String> words = new ArrayList<>(List.of("env", "-i", "JAVA_HOME=" + jdk));
    words.add("PATH=" + jdk.resolve("bin") + ":" + System.getenv("PATH"));
    words.addAll(variables);
    words.addAll(List.of("sh", dir.resolve("rhizome/bin/rhizome").toString(), command));
    Process launcher = new ProcessBuilder(words).redirectErrorStream(true).start();
    return new String(launcher.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
  }

  private void awaitOnlyAnArchive() {
    Patience.await()
        .untilAsserted(
            () -> assertThat(classFiles(lib)).singleElement().asString().endsWith(".jsa"));
  }

  private int dumps() throws IOException {
    return Files.readAllLines(jdk.resolve("dumps")).size();
  }

  /** Lists the archives and attempts in a directory. */
  private static List<Path> classFiles(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.filter(file -> file.toFile().getName().startsWith("classes-")).toList();
    }
  }
}
