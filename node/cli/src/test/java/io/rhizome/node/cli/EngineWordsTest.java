// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.rhizome.node.daemon.Node;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands' output for someone who has only an Ollama, whose one model is not loaded. */
@Tag("slow")
class EngineWordsTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  /** The fields that a node reads of the answers of Ollama 0.24. */
  private static final Map<String, String> OLLAMA =
      Map.of(
          "/v1/models", "{\"data\":[{\"id\":\"smol:135m\",\"owned_by\":\"library\"}]}",
          "/api/version", "{\"version\":\"0.24.0\"}",
          "/api/tags", "{\"models\":[{\"name\":\"smol:135m\",\"model\":\"smol:135m\"}]}",
          "/api/ps", "{\"models\":[]}",
          "/api/show", "{\"capabilities\":[\"completion\"]}");

  @TempDir static Path dir;
  private static HttpServer ollama;
  private static Node node;

  @BeforeAll
  static void start() throws Exception {
    ollama = startOllama();
    node = InProcessNodes.start(dir, Map.of("engines", ollamaUrl()));
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> assertThat(run("node ls").out()).contains("smol:135m(idle)"));
  }

  private static HttpServer startOllama() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    OLLAMA.forEach((path, body) ->
        server.createContext(
            path,
            exchange -> {
              exchange.sendResponseHeaders(200, 0);
              exchange.getResponseBody().write(body.getBytes(UTF_8));
              exchange.close();
            }));
    server.start();
    return server;
  }

  private static String ollamaUrl() {
    return "http://127.0.0.1:" + ollama.getAddress().getPort();
  }

  @AfterAll
  static void stop() {
    node.close();
    ollama.stop(0);
  }

  private static CliRun run(String command) {
    Stream<String> target =
        Stream.of("--node=" + node.apiAddress(), "--operator-key=" + dir.resolve("operator.key"));
    return CliRun.of(Stream.concat(Stream.of(command.split(" ")), target).toArray(String[]::new));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "status",
        "node ls",
        "model ls",
        "model where smol:135m",
        "model explain smol:135m",
        "engine ls"
      })
  void noCommandSpeaksOfModelFiles(String command) {
    CliRun run = run(command);

    assertThat(run.status()).as(run.out() + run.err()).isZero();
    assertThat(run.out() + run.err())
        .doesNotContainPattern("(?i)\\b(onnx|pytorch|manifest|evict|stored|push)");
  }

  @Test
  void theStatusNamesOllamaAndTheListItsModel() {
    assertThat(run("status").out()).contains(" Ollama at " + ollamaUrl() + " (ready)\n");
    assertThat(run("model ls").out().lines())
        .containsExactly(
            "MODEL      READY ON  IDLE ON  AWAY ON", "smol:135m  -         node-1   -");
  }

  @Test
  void jsonKeepsTheTermsOfTheProtocol() {
    assertThat(run("node ls --json").out()).contains("EVICTED", "manifest_id");
    assertThat(run("status --json").out()).contains("onnx");
  }

  @Test
  void aNewKeyComesWithTheBaseUrl() {
    CliRun made = await().atMost(LIMIT).until(() -> run("key create a"), run -> run.status() == 0);

    assertThat(made.err())
        .contains("OPENAI_BASE_URL=http://" + node.httpEndpoint() + "/v1 OPENAI_API_KEY=KEY")
        .doesNotContain("infer");
  }

  @Test
  void aChatWithoutTheTagIsToldTheEnginesName() {
    HttpRequest chat =
        HttpRequest.newBuilder(URI.create("http://" + node.httpEndpoint() + "/v1/chat/completions"))
            .POST(BodyPublishers.ofString("{\"model\":\"smol\",\"messages\":[]}"))
            .build();
    HttpClient http = HttpClient.newHttpClient();

    await()
        .atMost(LIMIT)
        .untilAsserted(() ->
            assertThat(http.send(chat, BodyHandlers.ofString()).body())
                .contains("did you mean 'smol:135m'?", "model_not_found"));
  }
}
