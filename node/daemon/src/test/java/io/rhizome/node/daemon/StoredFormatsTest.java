// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.manifest.ManifestJson;
import io.rhizome.node.mesh.identity.MeshKey;
import io.rhizome.node.policy.enrollment.EnrollmentFile;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Reads files that release b2f5de6 stored. {@code StoredMeshIT} covers the data that needs a
 * running node: the policy log, jobs and model files.
 */
class StoredFormatsTest {
  private static final Path ARCHIVE =
      Path.of("../../integration-tests/src/test/released/b2f5de6/mesh.tar.gz");
  private static final String NODE = "qi63vz4iwnwnfwlf6qchbyc4omhjkifpudui5hp7gso3wkwqh7gq";
  private static final String MANIFEST =
      "3ba74a3fab53186683a48434201fe57001f688f18bf739b3b1988e15ce130c34";

  @TempDir private static Path mesh;

  /** Reads a file and returns a value that proves that it was parsed correctly. */
  private interface Reader {
    Object read(Path file) throws IOException;
  }

  private record Row(String file, Reader reader, Object expected) {}

  private static final List<Row> ROWS =
      List.of(
          new Row("mesh.key", f -> MeshKey.load(f).meshId(), "7c2d6c287d9f8b4f9508b9ea39b414bc"),
          new Row("roster.yaml", f -> Roster.load(f).founder().toString(), NODE),
          new Row(
              "operator.key",
              f -> Identity.load(f).nodeId().toString(),
              "5m6e2bexfizcoonuqsvpo5clqdbr2eux55eecyw4az4iwrgvyjjq"),
          new Row("node-1/identity/node.key", f -> Identity.load(f).nodeId().toString(), NODE),
          new Row(
              "node-1/rhizome.yaml",
              f -> NodeConfig.load(f, Map.of(), new TreeMap<>()).mesh().port(),
              25700),
          new Row("node-1/policy/admissions", f -> enrolledNodes(f), 3),
          new Row(
              "node-1/models/manifests/" + MANIFEST + ".json",
              f -> ManifestJson.parse(Files.readAllBytes(f)).name(),
              "digits"));

  private static int enrolledNodes(Path file) throws IOException {
    return new EnrollmentFile(StateDirectory.open(file.resolveSibling("")))
        .load()
        .orElseThrow()
        .nodes()
        .size();
  }

  @BeforeAll
  static void unpack() throws IOException, InterruptedException {
    Process tar =
        new ProcessBuilder("tar", "-xzf", ARCHIVE.toString(), "-C", mesh.toString())
            .inheritIO()
            .start();
    assertThat(tar.waitFor()).isZero();
  }

  @Test
  void readsEachFileOfTheFirstRelease() throws IOException {
    for (Row row : ROWS) {
      assertThat(row.reader().read(mesh.resolve(row.file())))
          .as(row.file())
          .isEqualTo(row.expected());
    }
  }

  @Test
  void refusesEnrollmentsOfANewerReleaseAndDoesNotAdviseToDeleteThem() throws IOException {
    Path file = Files.createDirectory(mesh.resolve("newer")).resolve("admissions");
    Files.write(file, new byte[] {2, 0, 0});
    assertThatThrownBy(() -> enrolledNodes(file))
        .hasMessageContainingAll(file.toString(), "format 2", "newer release")
        .hasMessageNotContaining("delete");
  }
}
