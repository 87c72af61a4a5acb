// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.config.EngineEntry;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.options.UserMesh;
import io.rhizome.node.keys.Roster;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FirstRunTest {
  private final SortedMap<String, String> flags =
      new TreeMap<>(Map.of("api.port", "1", "http.port", "2", "mesh.port", "3"));
  @TempDir Path dir;

  @Test
  void foundsTheMeshOnceAsAPairedMachine() throws IOException {
    NodeConfig config = prepare();
    String key = Files.readString(dir.resolve("mesh/operator.key"));

    assertPaired(config);
    assertThat(config.name()).isEqualTo(MachineName.ofThisHost());
    assertThat(Roster.load(config.identity().roster()).nodes())
        .map(Roster.Entry::name)
        .containsExactly(config.name());
    assertThat(config.identity().meshKey()).exists();
    assertThat(config.identity().authority()).exists();
    assertThat(prepare()).isEqualTo(config);
    assertThat(dir.resolve("mesh/operator.key")).hasContent(key);
  }

  static void assertPaired(NodeConfig config) {
    assertThat(List.of(config.mesh().bind(), config.api().bind(), config.http().bind()))
        .containsOnly("0.0.0.0");
    assertThat(List.of(config.apiTrustsLoopback(), config.http().trustsLoopback()))
        .containsOnly(true);
    assertThat(List.of(config.apiPlaintext(), config.http().plaintext())).containsOnly(false);
    assertThat(config.engineSearch().ports()).contains(11434);
    assertThat(config.engineSearch().repeat()).isTrue();
    assertThat(config.identity().authority()).isEqualTo(config.data().resolveSibling("ca.key"));
  }

  @Test
  void keepsEveryPortOnLoopbackIfTheMeshPortIsThere() throws IOException {
    flags.put("mesh.bind", "127.0.0.1");

    NodeConfig config = prepare();

    assertThat(List.of(config.api().bind(), config.http().bind())).containsOnly("127.0.0.1");
    assertThat(List.of(config.apiPlaintext(), config.http().plaintext())).containsOnly(true);
  }

  @Test
  void flagsForTheClientPortsReplaceThoseOfAPairedMachine() throws IOException {
    flags.putAll(Map.of("http.bind", "0.0.0.0", "api.plaintext", "true", "api.tlsPort", "4"));

    NodeConfig config = prepare();

    assertThat(config.http().trustsLoopback()).isFalse();
    assertThat(config.http().plaintext()).isFalse();
    assertThat(config.api().onLoopback()).isTrue();
  }

  @Test
  void aMeshOfRelease03OpensNoPortAndSearchesOnlyAtItsStart() throws IOException {
    NewMeshFiles.onLoopback(dir.resolve("mesh"), 1, List.of(), new NewMeshFiles.Ports(1, 2, 3, 10))
        .write();
    flags.put("mesh.bind", "0.0.0.0");

    NodeConfig config = prepare();

    assertThat(config.name()).isEqualTo("node-1");
    assertThat(List.of(config.api().bind(), config.http().bind())).containsOnly("127.0.0.1");
    assertThat(config.engineSearch().ports()).contains(11434);
    assertThat(config.engineSearch().repeat()).isFalse();
    assertThat(dir.resolve("mesh/ca.key")).doesNotExist();
    assertThat(NodeConfig.load(dir.resolve("mesh/node-1/rhizome.yaml"), Map.of(), flags))
        .isEqualTo(config);
  }

  @Test
  void looksForNoEngineIfTheSettingsListSome() throws IOException {
    prepare();
    Path file = dir.resolve("mesh/node-1/rhizome.yaml");
    Files.writeString(file, Files.readString(file) + "engines: [http://127.0.0.1:4]\n");

    assertThat(prepare().engines()).map(EngineEntry::url).containsExactly("http://127.0.0.1:4");
    assertThat(prepare().engineSearch().ports()).isEmpty();
  }

  @Test
  void previewsTheMoveFromATakenPortAndFoundsNothing() throws IOException {
    UserMesh mesh = new UserMesh(dir.resolve("mesh"));
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      NodeConfig config =
          FirstRun.preview(
                  mesh,
                  Map.of("RHIZOME_API_PORT", "1"),
                  new NodeYaml.Ports(0, taken.getLocalPort(), 0))
              .config();

      assertThat(config.http().port()).isGreaterThan(taken.getLocalPort());
      assertThat(config.api().port()).isEqualTo(1);
      assertThat(config.mesh().onAny()).isTrue();
      assertThat(dir).isEmptyDirectory();
    }
  }

  private NodeConfig prepare() throws IOException {
    return new FirstRun(new UserMesh(dir.resolve("mesh")), new PrintWriter(new StringWriter()))
        .prepare(Map.of(), flags)
        .config();
  }
}
