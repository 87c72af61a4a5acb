// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.cli.CliRun;
import io.rhizome.node.cli.access.Departure;
import io.rhizome.node.cli.options.OtherNodes;
import io.rhizome.node.cli.options.UserMesh;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class NodeRemainsTest {
  @TempDir Path dir;

  @Test
  void aSecondDepartureOverwritesNothingOfTheFirst() throws IOException {
    Path first = NodeRemains.setAside(node("operator.key")).directory();
    Path second = NodeRemains.setAside(node("rhizome.yaml")).directory();

    assertThat(first.resolve("operator.key"))
        .isEqualTo(dir.resolve("node.left/operator.key"))
        .exists();
    assertThat(second).isEqualTo(dir.resolve("node.left-2"));
    assertThat(dir.resolve("node")).doesNotExist();
  }

  @Test
  void namesEachPlaceWithItsSizeAndWarnsOfAnOperatorsKey() throws IOException {
    Files.write(
        Files.createDirectory(dir.resolve(".djl.ai")).resolve("library"), new byte[5 << 19]);
    NodeRemains remains = NodeRemains.setAside(node("operator.key"));
    Map<String, String> environment = Map.of("HOME", dir.toString());

    assertThat(remains.describe(Departure.Outcome.LAST_NODE, environment))
        .noneMatch(line -> line.contains("controls the mesh"));
    assertThat(String.join("\n", remains.describe(Departure.Outcome.REVOKED, environment)))
        .contains("node.left (1 MiB)", "operator.key still controls the mesh", ".djl.ai (3 MiB)")
        .doesNotContain("could not be renamed");
  }

  @Test
  void aServiceThatHasLeftIsNoNodeOfTheMachine() throws IOException {
    OtherNodes others = new OtherNodes(new UserMesh(dir.resolve("mesh")), dir, Map.of());
    Path node = node("rhizome.yaml");
    assertThat(others.service()).contains(node);

    var _ = NodeRemains.setAside(node);

    assertThat(others.service()).isEmpty();
  }

  @Test
  void leaveMovesNoDirectoryThatIsNotANodes() throws IOException {
    Path other = node("notes.txt");

    CliRun run = CliRun.of("leave", other.toString(), "--force");

    assertThat(run.err()).contains("not a node's directory");
    assertThat(other).exists();
  }

  private Path node(String file) throws IOException {
    Path node = Files.createDirectory(dir.resolve("node"));
    Files.writeString(node.resolve(file), "text");
    return node;
  }
}
