// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.gossip.NodeId;
import io.rhizome.plugin.Plugins;
import io.rhizome.scheduler.Router;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Builds a copy of the example project with its own script, and runs it in the simulator. */
@Tag("slow")
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs a Unix shell")
class ExamplePluginTest {
  private static final Path EXAMPLE = Path.of("../../docs/example-plugin");

  @TempDir static Path directory;

  @BeforeAll
  static void buildACopy() throws IOException, InterruptedException {
    try (Stream<Path> files = Files.walk(EXAMPLE)) {
      for (Path file : files.toList()) {
        Files.copy(file, project().resolve(EXAMPLE.relativize(file).toString()));
      }
    }
    Path log = directory.resolve("build.log");
    ProcessBuilder build = new ProcessBuilder("sh", file("build.sh"), installation().toString());
    build.environment().put("JAVA_HOME", System.getProperty("java.home"));
    int status = build.redirectErrorStream(true).redirectOutput(log.toFile()).start().waitFor();
    assertThat(status).as(Files.readString(log)).isZero();
  }

  /** Returns an installation whose one jar refers to the classes of this build. */
  private static Path installation() throws IOException {
    Manifest manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest
        .getMainAttributes()
        .put(
            Attributes.Name.CLASS_PATH,
            Stream.of(Router.class, NodeId.class, Nullable.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation().toString())
                .collect(Collectors.joining(" ")));
    Path lib = Files.createDirectories(directory.resolve("rhizome/lib"));
    new JarOutputStream(Files.newOutputStream(lib.resolve("rhizome-all.jar")), manifest).close();
    return directory.resolve("rhizome");
  }

  @AfterAll
  static void forgetThePlugin() {
    Plugins.use(List.of());
  }

  private static Path project() {
    return directory.resolve("my project");
  }

  private static String file(String name) {
    return project().resolve(name).toString();
  }

  private static SimOutput run(String options) {
    Stream<String> always =
        Stream.of(file("scenario.yaml"), "--plugin", file("rules.jar"), "--json");
    return SimOutput.of(
        Stream.concat(always, Stream.of(options.split(" ", -1))).toArray(String[]::new));
  }

  @Test
  void optionsAndDocumentsSelectTheSameRules() throws IOException {
    SimOutput byOptions =
        run("--router nearest_free --placement near_users --sweep placement.share=0.2,1");
    SimOutput byDocuments = run("--set policy=policy.yaml");

    List<JsonNode> runs = byOptions.json();
    assertThat(runs).as(byOptions.err()).hasSize(4);
    assertThat(runs.get(0).get("hops").asDouble())
        .as("with copies near users")
        .isLessThan(runs.get(1).get("hops").asDouble() / 2);
    assertThat(byDocuments.err().lines())
        .singleElement()
        .asString()
        .contains("latencies.csv: 4 rows used, 0 cut");
    assertThat(byDocuments.json().get(0).get("hash")).isEqualTo(runs.get(0).get("hash"));
  }

  @Test
  void namesTheCauseIfTheJarOrAParameterIsWrong() {
    assertThat(run("--placement near_users:share=2").err()).contains("share, from 0 to 1");
    assertThat(run("--plugin " + EXAMPLE.resolve("policy.yaml")).err()).contains("is not a jar");
    assertThat(SimOutput.of(file("scenario.yaml"), "--set", "policy=policy.yaml").err())
        .contains("policy.yaml:6:", "no router 'nearest_free'", "--plugin");
  }
}
