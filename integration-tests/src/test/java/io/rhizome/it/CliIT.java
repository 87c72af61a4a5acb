// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static io.rhizome.it.SharedMesh.BYSTANDER;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the CLI and its error messages against real nodes. */
@OnSharedMesh
final class CliIT {
  private static final Checkout CHECKOUT = Checkout.find();
  private static final Duration LIMIT = Duration.ofSeconds(30);

  @Test
  void showsNodesModelsAndStatusAsJson(LocalMesh mesh) throws Exception {
    String address = mesh.node(BYSTANDER).address();
    Command nodes = mesh.rhizome("node", "ls", "--json", "--node", address).orThrow();
    assertThat(nodes.json().isEmpty()).isFalse();
    assertThat(mesh.nodes()).allSatisfy(node -> assertThat(nodes.out()).contains(node.address()));
    Command models = mesh.rhizome("model", "ls", "--json", "--node", address).orThrow();
    assertThat(models.json().isEmpty()).isFalse();
    assertThat(models.out()).contains(Digits.MODEL);
    Command status = mesh.rhizome("status", "--json", "--node", address).orThrow();
    assertThat(status.json().isEmpty()).isFalse();
    assertThat(status.out()).contains(mesh.node(BYSTANDER).name());
  }

  @Test
  void infersFromAFileOfTensors(LocalMesh mesh) throws Exception {
    Command answer =
        mesh.rhizome(
                "infer",
                Digits.MODEL,
                "--input",
                CHECKOUT.seven().toString(),
                "--node",
                mesh.node(BYSTANDER).address(),
                "--json")
            .orThrow();
    assertThat(answer.json().isEmpty()).isFalse();
    assertThat(answer.out()).contains("logits");
  }

  @Test
  void namesAModelThatNobodyHolds(LocalMesh mesh) throws Exception {
    Command answer =
        mesh.rhizome(
            "infer",
            "nope",
            "--input",
            CHECKOUT.seven().toString(),
            "--node",
            mesh.node(BYSTANDER).address());
    assertFailed(answer, "nope");
  }

  @Test
  void namesAnUnreachableAddress(LocalMesh mesh) throws Exception {
    int port = PortPlan.freeTcpPort();
    assertFailed(mesh.rhizome("node", "ls", "--node", "127.0.0.1:" + port), String.valueOf(port));
  }

  @Test
  void refusesAFileThatIsNoModel(LocalMesh mesh, @TempDir Path directory) throws Exception {
    Path file = Files.writeString(directory.resolve("text.pt"), "not a model");
    Command push =
        mesh.rhizome(
            "model",
            "push",
            file.toString(),
            "--name",
            "text",
            "--input",
            "x:FP32[-1]",
            "--output",
            "y:FP32[-1]",
            "--node",
            mesh.node(BYSTANDER).address(),
            "--operator-key",
            mesh.operatorKey().toString());
    assertFailed(push, "text.pt");
  }

  @Test
  void refusesADirectoryInUse(LocalMesh mesh) throws Exception {
    Path directory = mesh.node(BYSTANDER).directory();
    assertFailed(mesh.rhizome("up", directory.toString()), directory.toString());
  }

  @Test
  void namesAPortInUse(LocalMesh mesh) throws Exception {
    PortPlan elsewhere = PortPlan.free(1, new Random());
    PortPlan taken =
        new PortPlan(mesh.node(BYSTANDER).apiPort(), elsewhere.http(), elsewhere.mesh(), 10);
    try (LocalMesh other = LocalMesh.create(CHECKOUT, 1, List.of(), taken)) {
      Command up = other.rhizome("up", other.node(1).directory().toString());
      assertFailed(up, String.valueOf(taken.api()));
    }
  }

  @Test
  void namesTheLineOfAnUnknownKey() throws IOException, InterruptedException {
    PortPlan ports = PortPlan.free(1, new Random());
    try (LocalMesh other = LocalMesh.create(CHECKOUT, 1, List.of(), ports)) {
      Path file = other.node(1).directory().resolve("rhizome.yaml");
      Files.writeString(file, "\nmehs:\n  port: 1\n", StandardOpenOption.APPEND);
      Command up = other.rhizome("up", other.node(1).directory().toString());
      assertFailed(up, "mehs");
      assertThat(up.err()).containsPattern("rhizome.yaml:\\d+: ").contains("'mesh.port'");
    }
  }

  @Test
  void servesAloneAndSaysSoWhileNoSeedIsReachable() throws IOException, InterruptedException {
    PortPlan ports = PortPlan.free(1, new Random());
    int nobody = PortPlan.freeTcpPort();
    try (LocalMesh other = LocalMesh.create(CHECKOUT, 1, List.of(), ports)) {
      NodeProcess alone = other.node(1);
      alone.start("--seeds", "127.0.0.1:" + nobody);
      alone.awaitReady(LIMIT);
      Awaitility.await("it says that it keeps trying")
          .atMost(LIMIT)
          .until(() -> alone.logTail().contains("none answers yet"));
      assertThat(alone.logTail()).contains("127.0.0.1:" + nobody);
      alone.terminate();
      assertThat(alone.awaitExit(LIMIT)).isZero();
    }
  }

  @Test
  void aNodeLeavesNothingInTheTemporaryDirectory(@TempDir Path temporary) throws Exception {
    try (LocalMesh own = LocalMesh.create(CHECKOUT, 1)) {
      own.node(1)
          .setEnvironment(
              "RHIZOME_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -Djava.io.tmpdir=" + temporary);
      own.startAll();
    }
    assertThat(temporary).isEmptyDirectory();
  }

  @Test
  void takesFileNamesInUtf8WithoutALocale(@TempDir Path directory) throws Exception {
    // The shell makes the name, since this JVM may have no locale either.
    String script =
        """
        unset LANG LC_CTYPE; export LC_ALL=C
        dir=$(printf 'Tr\\303\\244ger')
        "$0" mesh init --nodes 1 "$dir" && test -f "$dir/operator.key"
        """;
    Command init =
        Command.run(directory, LIMIT, List.of("sh", "-c", script, CHECKOUT.launcher().toString()));
    assertThat(init.exit()).as(init.err()).isZero();
  }

  @Test
  void prepareKeepsAClassArchiveThatFits(LocalMesh mesh) throws Exception {
    List<String> before = classArchives();
    assertThat(before).isNotEmpty();

    mesh.rhizome("prepare", "--help").orThrow();
    mesh.rhizome("prepare", "--class-archive").orThrow();
    assertFailed(mesh.rhizome("prepare", "--nonsense"), "--nonsense");

    assertThat(classArchives()).isEqualTo(before);
  }

  /** Returns the name and size of each class archive in the distribution. */
  private static List<String> classArchives() throws IOException {
    try (Stream<Path> files = Files.list(CHECKOUT.libraries())) {
      return files
          .map(Path::toFile)
          .filter(file -> file.getName().contains(".jsa"))
          .map(file -> file.getName() + " " + file.length())
          .sorted()
          .toList();
    }
  }

  @Test
  void refusesAnUnknownCommandWithItsUsage(LocalMesh mesh) throws Exception {
    assertFailed(mesh.rhizome("grow"), "grow");
  }

  private static void assertFailed(Command command, String named) {
    assertThat(command.exit()).as("exit status of %s", command.words()).isNotZero();
    assertThat(command.err()).contains(named).doesNotContain("\tat ");
  }
}
