// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.simulator.scenario.MeshScenario;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

@Tag("slow")
class ShippedScenariosTest {
  @TempDir Path dir;

  /** Per-process differences, such as hash salts, must not affect a run. */
  @ParameterizedTest
  @MethodSource("names")
  void passesAndGivesIdenticalOutputInTwoProcesses(String name) throws Exception {
    String[] args = {"run", name, "--seeds", "1..2", "--json"};
    StringWriter out = new StringWriter();

    int status = sim(out, args);

    assertThat(status).as(out.toString()).isZero();
    assertThat(out.toString()).contains("\"hash\":").isEqualTo(inAnotherProcess(args));
  }

  @Test
  void writesALinePerSecondAndSeed() throws Exception {
    Path file = dir.resolve("mine.yaml");
    Files.writeString(file, "name: mine\nnodes: 3\nduration: 10s\n");
    StringWriter out = new StringWriter();
    int status =
        sim(out, "run", file.toString(), "--seeds", "3..4", "--csv", dir.resolve("csv").toString());
    assertThat(status).isZero();
    assertThat(out.toString()).contains("mine, seed 3: passed", "mine, seed 4: passed");
    List<String> lines = Files.readAllLines(dir.resolve("csv/mine-4.csv"));
    assertThat(lines.get(0)).startsWith("second,running,alive,suspect,dead,");
    assertThat(lines.size()).isGreaterThanOrEqualTo(11);
    assertThat(lines.get(10)).startsWith("10,3,6,0,0,");
  }

  @Test
  void sanitizesAScenarioNameForTheCsvFile() throws Exception {
    Path file = dir.resolve("mine.yaml");
    Files.writeString(file, "name: ../50/50 split\nnodes: 3\nduration: 1s\n");
    Path csv = dir.resolve("csv");

    int status = sim(new StringWriter(), "run", file.toString(), "--csv", csv.toString());

    assertThat(status).isZero();
    assertThat(csv.resolve(".._50_50_split-1.csv")).exists();
  }

  @Test
  void aFailedRunExitsWithOneAndFileErrorsAreReported() throws Exception {
    Path file = dir.resolve("mine.yaml");
    Files.writeString(
        file, "nodes: 3\nduration: 10s\ntimeline: [{at: 5s, expect: {of: n02, as: left}}]\n");
    assertThat(sim(new StringWriter(), "run", file.toString())).isEqualTo(1);
    Files.writeString(file, "nodes: 3\nduration: ten\n");
    StringWriter text = new StringWriter();
    assertThat(sim(text, "run", file.toString())).isEqualTo(1);
    assertThat(text.toString()).startsWith("rhizome: " + file + ":2: duration: 'ten' is not");
  }

  /** Scenarios of kind mesh need the node's classes; {@code TopologiesTest} runs them. */
  static List<String> names() throws IOException {
    List<String> names = new ArrayList<>();
    for (String name : ScenarioFiles.NAMES) {
      if (!(ScenarioFiles.find(name) instanceof MeshScenario)) {
        names.add(name);
      }
    }
    return names;
  }

  @Test
  void aDirectoryIsNoScenario() {
    StringWriter out = new StringWriter();

    assertThat(sim(out, "run", dir.toString())).isNotZero();
    assertThat(out.toString()).contains(dir + ": no such file or scenario");
  }

  private static int sim(StringWriter out, String... args) {
    PrintWriter writer = new PrintWriter(out, true);
    return ToolProvider.findFirst("sim").orElseThrow().run(writer, writer, args);
  }

  private static String inAnotherProcess(String... args) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.add("-XX:+ExitOnOutOfMemoryError");
    command.addAll(List.of("-cp", System.getProperty("java.class.path")));
    command.add(SimTool.class.getName());
    command.addAll(List.of(args));
    Process process =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    process.getOutputStream().close();
    String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor())
        .as("exit status of the second process; 3 is out of memory")
        .isZero();
    return out;
  }
}
