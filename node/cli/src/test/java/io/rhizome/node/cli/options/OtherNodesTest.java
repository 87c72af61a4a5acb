// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OtherNodesTest {
  @TempDir Path dir;

  @Test
  void anOwnerHasItsOwnMeshBeforeAJoinedNodeAndThatBeforeAService() throws IOException {
    OtherNodes nodes =
        new OtherNodes(new UserMesh(dir.resolve("mesh")), dir.resolve("services"), Map.of());
    nodes.remember(dir.resolve("box"));
    assertThat(nodes.owned()).isEmpty();

    for (String node : new String[] {"services/node", "box", "mesh/node-1"}) {
      Path settings =
          Files.createFile(Files.createDirectories(dir.resolve(node)).resolve("rhizome.yaml"));
      assertThat(nodes.owned()).contains(settings);
    }
  }
}
