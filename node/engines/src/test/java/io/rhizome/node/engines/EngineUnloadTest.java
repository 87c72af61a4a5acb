// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EngineUnloadTest {
  /** The fields that a node reads of the answers of Ollama 0.24. The model c is not loaded. */
  private static final Map<String, String> OLLAMA =
      Map.of(
          "/v1/models",
              "{\"data\":[{\"id\":\"a:1b\",\"owned_by\":\"library\"},{\"id\":\"b:1b\"},{\"id\":\"c:1b\"}]}",
          "/api/version", "{\"version\":\"0.24.0\"}",
          "/api/tags",
              "{\"models\":[{\"model\":\"a:1b\"},{\"model\":\"b:1b\"},{\"model\":\"c:1b\"}]}",
          "/api/ps", "{\"models\":[{\"model\":\"a:1b\"},{\"model\":\"b:1b\"}]}",
          "/api/show", "{\"capabilities\":[\"completion\"]}",
          "/api/generate", "{\"done\":true,\"done_reason\":\"unload\"}");

  @TempDir Path dir;
  private final List<String> generated = new CopyOnWriteArrayList<>();

  @Test
  void aPauseUnloadsTheLoadedModelsThatTheNodeOffers() throws Exception {
    HttpServer ollama = startOllama();
    try (EventLoops loops = NodeRuntime.system().eventLoops(1);
        EngineRegistry engines = EngineAdapterTest.openRegistry(dir, loops)) {
      engines.attach(
          "http://127.0.0.1:" + ollama.getAddress().getPort(),
          Map.of(),
          "",
          "",
          new EngineScope(List.of("a:1b", "c:1b"), List.of()));

      engines.freeMemory(true);
      engines.tick();

      await().until(() -> !generated.isEmpty());
      assertThat(generated).containsExactly("{\"model\":\"a:1b\",\"keep_alive\":0}");
    } finally {
      ollama.stop(0);
    }
  }

  private HttpServer startOllama() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    OLLAMA.forEach((path, answer) ->
        server.createContext(
            path,
            exchange -> {
              String body =
                  new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
              if (path.equals("/api/generate")) {
                generated.add(body);
              }
              exchange.sendResponseHeaders(200, 0);
              exchange.getResponseBody().write(answer.getBytes(StandardCharsets.UTF_8));
              exchange.close();
            }));
    server.start();
    return server;
  }
}
