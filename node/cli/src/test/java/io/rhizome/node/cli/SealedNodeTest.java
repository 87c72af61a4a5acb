// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.contentOf;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.daemon.Node;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class SealedNodeTest {
  private static final String ENGINE_KEY = "key-of-the-engine";

  /** The start of every gossip key in policy, rotated ones included. */
  private static final String GOSSIP_KEY_BODY = "{\"key\":\"";

  @TempDir Path dir;

  @Test
  void aSealedNodeHoldsNoSecretAndStartsOnlyWithItsKeyWhichCanBeChanged() throws Exception {
    Path home = dir.resolve("mesh/node-1");
    Path key = Files.writeString(dir.resolve("rhizome-seal"), "k".repeat(32));
    Map<String, String> sealed =
        Map.of(
            "storage.sealKey",
            key.toString(),
            "identity.meshKey",
            "mesh.key",
            "storage.encrypted",
            "true");
    HttpServer engine = startEngine();
    String url = "http://127.0.0.1:" + engine.getAddress().getPort();
    try {
      try (Node node = InProcessNodes.start(dir.resolve("mesh"), Map.of())) {
        awaitWrite(node, "token", "create");
        awaitWrite(
            node,
            "engine",
            "add",
            url,
            "--key-file",
            Files.writeString(dir.resolve("e"), ENGINE_KEY).toString());
      }
      Files.move(dir.resolve("mesh/mesh.key"), home.resolve("mesh.key"));
      DurableFiles.replacePrivate(home.resolve("secrets/pager"), "token-of-the-pager");
      Files.copy(home.resolve("engines.json"), home.resolve(".engines.json.tmp"));
      String meshKey = Files.readString(home.resolve("mesh.key")).strip();
      List<String> secrets =
          List.of(
              meshKey,
              latin(HexFormat.of().parseHex(meshKey)),
              ENGINE_KEY,
              "token-of-the-pager",
              "PRIVATE KEY",
              latin(Identity.load(home.resolve("identity/node.key")).privateKey().getEncoded()),
              GOSSIP_KEY_BODY);
      assertThat(filesWith(secrets, home))
          .contains("node.key", "mesh.key", "engines.json", "admissions", "policy-1.log", "pager");

      // A crash after the first file leaves this state.
      byte[] plainEngines = Files.readAllBytes(home.resolve("engines.json"));
      assertThat(
              CliRun.of("node", "seal", home.toString(), "--set", "storage.sealKey=" + key)
                  .status())
          .isZero();
      Files.write(home.resolve("engines.json"), plainEngines);

      try (Node node = Node.start(config(home, sealed))) {
        awaitWrite(node, "mesh", "rotate-key");
        assertThat(run(node, "engine", "ls").out()).contains(url);
        assertThat(run(node, "node", "ls", "--json").out()).contains("rhizome.encrypted");
        assertThat(NodeSealing.nodeId(home)).isEqualTo(node.nodeId());
      }
      assertThat(filesWith(secrets, home)).isEmpty();
    } finally {
      engine.stop(0);
    }

    assertThatThrownBy(() -> Node.start(config(home, Map.of())))
        .hasMessageContaining("node.key is sealed, and there is no key");
    assertThat(
            NodeSealing.key(config(home, Map.of()), Map.of("CREDENTIALS_DIRECTORY", dir.toString()))
                .read(home.resolve("engines.json")))
        .asString(StandardCharsets.UTF_8)
        .contains(ENGINE_KEY);
    Path recoveryCopy = Files.copy(key, dir.resolve("recovery"));
    Files.writeString(key, "w".repeat(32));
    assertThatThrownBy(() -> Node.start(config(home, sealed)))
        .hasMessageContaining("sealed with another key");

    CliRun change =
        CliRun.of(
            "node",
            "seal",
            home.toString(),
            "--set",
            "storage.sealKey=" + key,
            "--old-key=" + recoveryCopy);
    assertThat(change.status()).as(change.err()).isZero();
    try (Node node = Node.start(config(home, sealed))) {
      awaitWrite(node, "token", "create");
      assertThat(run(node, "engine", "ls").out()).contains(url);
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs symbolic links")
  void refusesToStayUnsealedIfItsCredentialsAreOutOfReach() throws IOException {
    Path home = Files.createDirectory(dir.resolve("node"));
    Files.writeString(home.resolve(NodeConfig.FILE), "");
    NodeConfig config = config(home, Map.of());
    Path others = Files.createDirectory(dir.resolve("other-credentials"));
    // A loop of links stops root too, unlike a file mode.
    Path closed = Files.createSymbolicLink(dir.resolve("closed"), dir.resolve("closed"));

    assertThat(NodeSealing.key(config, Map.of("CREDENTIALS_DIRECTORY", others.toString())).hasKey())
        .isFalse();
    assertThatThrownBy(
            () -> NodeSealing.key(config, Map.of("CREDENTIALS_DIRECTORY", closed.toString())))
        .hasMessageContaining("cannot read the systemd credential " + closed);
  }

  @Test
  void refusesAKeyThatProtectsNothing() throws IOException {
    Path home = Files.createDirectory(dir.resolve("node"));
    Files.writeString(home.resolve(NodeConfig.FILE), "");

    assertThat(CliRun.of("node", "seal", home.toString()).err())
        .contains("there is no sealing key");
    assertThat(sealWith(home, Files.writeString(dir.resolve("short"), "abc")))
        .contains("32 to 4096 random bytes");
    assertThat(sealWith(home, Files.writeString(home.resolve("key"), "k".repeat(32))))
        .contains("inside the directory");
    Files.writeString(home.resolve("operator.key"), "");
    assertThat(sealWith(home, Files.move(home.resolve("key"), dir.resolve("key"))))
        .contains("operator.key cannot be sealed");
  }

  private static String sealWith(Path home, Path key) {
    return CliRun.of("node", "seal", home.toString(), "--set", "storage.sealKey=" + key).err();
  }

  private static NodeConfig config(Path home, Map<String, String> settings) throws IOException {
    return NodeConfig.load(home.resolve(NodeConfig.FILE), Map.of(), new TreeMap<>(settings));
  }

  private void awaitWrite(Node node, String... command) {
    await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> assertThat(run(node, command)).matches(done -> done.status() == 0));
  }

  private CliRun run(Node node, String... command) {
    List<String> all = new ArrayList<>(List.of(command));
    all.addAll(
        List.of(
            "--node",
            node.apiAddress(),
            "--operator-key",
            dir.resolve("mesh/operator.key").toString()));
    return CliRun.of(all.toArray(String[]::new));
  }

  private static String latin(byte[] bytes) {
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  private static List<String> filesWith(List<String> secrets, Path home) throws IOException {
    try (Stream<Path> all = Files.walk(home)) {
      return all.filter(Files::isRegularFile)
          .filter(file ->
              secrets.stream()
                  .anyMatch(contentOf(file.toFile(), StandardCharsets.ISO_8859_1)::contains))
          .map(file -> file.getFileName().toString())
          .toList();
    }
  }

  private static HttpServer startEngine() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/v1/models",
        exchange -> {
          exchange.sendResponseHeaders(200, 0);
          exchange
              .getResponseBody()
              .write("{\"data\":[{\"id\":\"m\"}]}".getBytes(StandardCharsets.UTF_8));
          exchange.close();
        });
    server.start();
    return server;
  }
}
