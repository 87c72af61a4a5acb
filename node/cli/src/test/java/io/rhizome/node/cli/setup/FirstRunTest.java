// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.rhizome.node.base.config.EngineEntry;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.options.UserMesh;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FirstRunTest {
  private static final String LIST =
      "{\"object\":\"list\",\"data\":[{\"id\":\"m\",\"owned_by\":\"%s\"}]}";

  private final List<HttpServer> servers = new ArrayList<>();
  private final SortedMap<String, String> flags =
      new TreeMap<>(Map.of("api.port", "1", "http.port", "2", "mesh.port", "3"));
  @TempDir Path dir;

  @AfterEach
  void stopServers() {
    servers.forEach(server -> server.stop(0));
  }

  @Test
  void foundsTheMeshOnceAndOpensOnlyItsMeshPort() throws IOException {
    NodeConfig config = prepare();
    String key = Files.readString(dir.resolve("mesh/operator.key"));

    assertThat(config.mesh().onAny()).isTrue();
    assertThat(config.api().onLoopback()).isTrue();
    assertThat(config.http().onLoopback()).isTrue();
    assertThat(config.identity().roster()).exists();
    assertThat(config.identity().meshKey()).exists();
    assertThat(prepare()).isEqualTo(config);
    assertThat(dir.resolve("mesh/operator.key")).hasContent(key);
  }

  @Test
  void offersEnginesButNoOtherServers() throws IOException {
    int llama = serve(LIST.formatted("llamacpp"));
    int emptyOllama = serve("{\"object\":\"list\",\"data\":null}");

    NodeConfig config =
        prepare(
            llama,
            serve("<html>"),
            serve(""),
            serve("{\"data\":null}"),
            serve(LIST.formatted("rhizome")),
            emptyOllama);

    assertThat(config.engines())
        .map(EngineEntry::url)
        .containsExactly("http://127.0.0.1:" + llama, "http://127.0.0.1:" + emptyOllama);
  }

  @Test
  void looksForNoEngineIfTheSettingsListSome() throws IOException {
    prepare();
    Path file = dir.resolve("mesh/node-1/rhizome.yaml");
    Files.writeString(file, Files.readString(file) + "engines: [http://127.0.0.1:4]\n");

    assertThat(prepare(serve(LIST.formatted("vllm"))).engines())
        .map(EngineEntry::url)
        .containsExactly("http://127.0.0.1:4");
  }

  @Test
  void previewsTheMoveFromATakenPortAndFoundsNothing() throws IOException {
    UserMesh mesh = new UserMesh(dir.resolve("mesh"));
    int taken = serve("");

    NodeConfig config =
        FirstRun.preview(mesh, Map.of("RHIZOME_API_PORT", "1"), new NodeYaml.Ports(0, taken, 0))
            .config();

    assertThat(config.http().port()).isGreaterThan(taken);
    assertThat(config.api().port()).isEqualTo(1);
    assertThat(config.mesh().onAny()).isTrue();
    assertThat(dir).isEmptyDirectory();
  }

  private NodeConfig prepare(Integer... ports) throws IOException {
    return new FirstRun(new UserMesh(dir.resolve("mesh")), new PrintWriter(new StringWriter()))
        .prepare(Map.of(), flags, List.of(ports))
        .config();
  }

  private int serve(String body) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/v1/models",
        exchange -> {
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().write(body.getBytes(StandardCharsets.UTF_8));
          exchange.close();
        });
    server.start();
    servers.add(server);
    return server.getAddress().getPort();
  }
}
