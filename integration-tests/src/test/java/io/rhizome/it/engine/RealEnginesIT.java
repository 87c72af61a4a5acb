// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.PortPlan;
import java.io.BufferedReader;
import java.io.BufferedWriter;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;

/**
 * The stock clients get the same from a real Ollama and a real llama.cpp as from a node that is one
 * hop away from them. The calls are in {@code compare_engines.py}. Their streams outlive an engine
 * that is killed: see {@code continue_streams.py}.
 *
 * <p>{@code RHIZOME_REAL_ENGINES} names a directory that {@code .ci/install-engines} filled, and
 * {@code RHIZOME_OPENAI_PYTHON} a Python with the packages {@code openai}, {@code anthropic} and
 * {@code ollama}. Without them the tests are skipped, and say so.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RealEnginesIT {
  private static final Duration LIMIT = Duration.ofMinutes(6);
  private static final String OLLAMA_MODEL = "brief:135m";
  private static final String OPEN_MODEL = "open:135m";

  /** Unlike the template of {@link #OLLAMA_MODEL}, it leaves the assistant's last message open. */
  private static final String OPEN_TEMPLATE =
      """
      TEMPLATE \"""{{ range $i, $m := .Messages }}{{ $last := eq (len (slice $.Messages $i)) 1 }}<|im_start|>{{ .Role }}
      {{ .Content }}{{ if or (ne .Role "assistant") (not $last) }}<|im_end|>
      {{ if $last }}<|im_start|>assistant
      {{ end }}{{ end }}{{ end }}\"""
      """;

  private static final String LLAMA_MODEL = "smol-cpp";

  /** Small, so that a prompt which fills it takes little time. */
  private static final String CONTEXT_TOKENS = "256";

  private final HttpClient http = HttpClient.newHttpClient();
  private final Map<String, Process> engines = new TreeMap<>();
  private LocalMesh mesh;
  private Path installed;
  private String python;
  private String ollamaUrl;
  private String llamaUrl;

  @BeforeAll
  void start() throws IOException, InterruptedException {
    installed = Path.of(System.getenv().getOrDefault("RHIZOME_REAL_ENGINES", "")).toAbsolutePath();
    python = System.getenv("RHIZOME_OPENAI_PYTHON");
    Path gguf = installed.resolve("smol-q8.gguf");
    if (python == null || !Files.exists(gguf)) {
      String why =
          "it needs RHIZOME_OPENAI_PYTHON, and RHIZOME_REAL_ENGINES from .ci/install-engines";
      System.out.println("SKIPPED RealEnginesIT: " + why);
      Assumptions.abort(why);
    }
    mesh = LocalMesh.create(Checkout.find(), 2);
    mesh.useQuickJit();
    ollamaUrl = freeUrl();
    llamaUrl = freeUrl();
    startOllama(ollamaUrl);
    startLlama(llamaUrl);
    mesh.node(1).start("--set", "engines=" + ollamaUrl + "," + llamaUrl);
    mesh.node(2).start();
    createModel(gguf);
    mesh.awaitReady();
    awaitPage(nodeUrl() + "/api/tags", OLLAMA_MODEL);
    awaitPage(nodeUrl() + "/api/tags", LLAMA_MODEL);
  }

  private static String freeUrl() throws IOException {
    return "http://127.0.0.1:" + PortPlan.freeTcpPort();
  }

  private void startOllama(String url) throws IOException {
    startOllama(url, CONTEXT_TOKENS);
  }

  private void startOllama(String url, String contextTokens) throws IOException {
    launch(
        url,
        List.of(ollama(), "serve"),
        Map.of(
            "OLLAMA_HOST",
            url,
            "OLLAMA_MODELS",
            mesh.directory().resolve("ollama-models").toString(),
            "OLLAMA_NO_CLOUD",
            "1",
            "OLLAMA_KEEP_ALIVE",
            "30m",
            "OLLAMA_CONTEXT_LENGTH",
            contextTokens));
  }

  private void startLlama(String url) throws IOException {
    Path gguf = installed.resolve("smol-q8.gguf");
    int port = URI.create(url).getPort();
    List<String> words = new ArrayList<>();
    words.addAll(List.of(installed.resolve("llama/bin/llama-server").toString(), "--offline"));
    words.addAll(List.of("--host", "127.0.0.1", "--port", Integer.toString(port)));
    words.addAll(List.of("-m", gguf.toString(), "--alias", LLAMA_MODEL));
    words.addAll(List.of("-t", "1", "-np", "1", "-c", CONTEXT_TOKENS));
    launch(url, words, Map.of());
  }

  private void launch(String url, List<String> words, Map<String, String> variables)
      throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(words)
            .redirectErrorStream(true)
            .redirectOutput(
                mesh.directory().resolve("engine-" + URI.create(url).getPort() + ".log").toFile());
    builder.environment().putAll(variables);
    builder.environment().put("HOME", mesh.directory().toString());
    engines.put(url, builder.start());
  }

  /** Gives the empty Ollama a model whose answers to {@code ollama run} are short and constant. */
  private void createModel(Path gguf) throws IOException, InterruptedException {
    Path file = mesh.directory().resolve("Modelfile");
    Files.writeString(
        file,
        Files.readString(installed.resolve("Modelfile")).replace("./smol", gguf.toString())
            + "PARAMETER temperature 0\nPARAMETER num_predict 3\n");
    awaitPage(ollamaUrl, "Ollama is running");
    run("OLLAMA_HOST=" + ollamaUrl, ollama(), "create", OLLAMA_MODEL, "-f", file.toString());
    Files.writeString(file, "FROM " + OLLAMA_MODEL + "\n" + OPEN_TEMPLATE);
    run("OLLAMA_HOST=" + ollamaUrl, ollama(), "create", OPEN_MODEL, "-f", file.toString());
  }

  private void awaitPage(String url, String part) {
    HttpRequest request = HttpRequest.newBuilder(URI.create(url)).build();
    Awaitility.await(part + " at " + url)
        .atMost(LIMIT)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> http.send(request, BodyHandlers.ofString()).body().contains(part));
  }

  @AfterAll
  void stop() {
    engines.values().forEach(RealEnginesIT::kill);
    if (mesh != null) {
      mesh.close();
    }
  }

  private static void kill(Process engine) {
    List<ProcessHandle> runners = engine.descendants().toList();
    engine.destroyForcibly().onExit().join();
    runners.forEach(ProcessHandle::destroyForcibly);
  }

  @Test
  @Order(1)
  void aNodeAnswersLikeOllama() throws IOException, InterruptedException {
    assertThat(compare("ollama", ollamaUrl, OLLAMA_MODEL)).endsWith(" calls, 0 different");
  }

  @Test
  @Order(2)
  void aNodeAnswersLikeLlamaCpp() throws IOException, InterruptedException {
    assertThat(compare("llama.cpp", llamaUrl, LLAMA_MODEL)).endsWith(" calls, 0 different");
  }

  /** The reference is an Ollama whose own context holds the chats. */
  @Test
  @Order(3)
  void aLongChatIsReadWholeByTheOllamaThatFitsOrElseWithALargerContext()
      throws IOException, InterruptedException {
    String largeUrl = freeUrl();
    startOllama(largeUrl, "1024");
    awaitPage(largeUrl + "/v1/models", "owned_by");
    mesh.operate(1, "engine", "add", largeUrl);

    assertThat(compare("long", largeUrl, OLLAMA_MODEL)).endsWith("9 calls, 0 different");
    awaitPage(ollamaUrl + "/api/ps", "\"context_length\":" + CONTEXT_TOKENS);

    mesh.operate(1, "engine", "rm", largeUrl);
    assertThat(compare("long", largeUrl, OLLAMA_MODEL)).endsWith("9 calls, 0 different");
    kill(Objects.requireNonNull(engines.remove(largeUrl)));

    String text = "7".repeat(9000); // Each digit is a token, and the model reads 8,192 at most.
    assertThat(post("/v1/embeddings", "\"input\":\"" + text + "\"").body())
        .contains("context_length_exceeded", "is 256 tokens");
    String chat = "\"messages\":[{\"role\":\"user\",\"content\":\"" + text + "\"}";
    assertThat(post("/v1/chat/completions", chat + "]").body())
        .contains("context_length_exceeded", "is 8192 tokens");
    HttpResponse<String> cut =
        post(
            "/api/chat",
            chat
                + ",{\"role\":\"assistant\",\"content\":\"Yes.\"},{\"role\":\"user\",\"content\":\"Hi\"}]");
    assertThat(cut.headers().firstValue("rhizome-truncated")).as(cut.body()).hasValue("0");
  }

  private HttpResponse<String> post(String path, String members)
      throws IOException, InterruptedException {
    String body = "{\"model\":\"%s\",%s}".formatted(OLLAMA_MODEL, members);
    return http.send(
        HttpRequest.newBuilder(URI.create(nodeUrl() + path))
            .POST(HttpRequest.BodyPublishers.ofString(body))
            .build(),
        BodyHandlers.ofString());
  }

  /** The tests with this order give the entry node engines of its own, so they come last. */
  @Test
  @Order(4)
  void aStreamOutlivesLlamaCpp() throws IOException, InterruptedException {
    List<String> calls =
        Stream.of("chat", "completion", "message")
            .map(call -> call + ":" + LLAMA_MODEL + ":whole")
            .toList();

    assertThat(killDuring(calls, llamaUrl, this::startLlama, LLAMA_MODEL))
        .endsWith("3 calls, 0 wrong");
  }

  @Test
  @Order(5)
  void aStreamOutlivesOllamaUnlessItsTemplateClosesTheTurn()
      throws IOException, InterruptedException {
    List<String> calls =
        List.of(
            "ollama-generate:open-135m:whole",
            "completion:open-135m:whole",
            "message:open-135m:whole",
            "ollama-chat:brief-135m:error");

    assertThat(killDuring(calls, ollamaUrl, this::startOllama, "open-135m"))
        .endsWith("4 calls, 0 wrong");
  }

  private interface Starter {
    void start(String url) throws IOException;
  }

  /** Attaches a second engine, and kills the one that answers each call. Returns the output. */
  private String killDuring(List<String> calls, String firstUrl, Starter starter, String model)
      throws IOException, InterruptedException {
    String secondUrl = freeUrl();
    starter.start(secondUrl);
    awaitPage(secondUrl + "/v1/models", "owned_by");
    mesh.operate(2, "engine", "add", secondUrl);
    String explain = nodeUrl() + "/admin/v1/explain?model=" + model;
    awaitPage(explain, "continues on");
    List<String> words =
        new ArrayList<>(
            List.of(python, "integration-tests/src/test/python/continue_streams.py", nodeUrl()));
    words.addAll(calls);
    Process client =
        new ProcessBuilder(words)
            .directory(Checkout.find().root().toFile())
            .redirectErrorStream(true)
            .start();
    StringBuilder output = new StringBuilder();
    try (BufferedReader lines = client.inputReader();
        BufferedWriter replies = client.outputWriter()) {
      String victim = "";
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        output.append(line).append('\n');
        if (line.startsWith("kill ")) {
          victim = line.endsWith(mesh.node(1).name()) ? firstUrl : secondUrl;
          kill(Objects.requireNonNull(engines.get(victim)));
        } else if (line.equals("repair")) {
          assertThat(victim).as("%s", output).isNotEmpty();
          // The entry must see the engine go first, or its old view would pass for the return.
          awaitPage(explain, "has no other node");
          starter.start(victim);
          awaitPage(victim + "/v1/models", "owned_by");
          awaitPage(explain, "continues on");
          victim = "";
          replies.newLine();
          replies.flush();
        }
      }
    } finally {
      client.destroyForcibly();
    }
    System.out.println(output);
    return output.toString().strip();
  }

  private String compare(String kind, String engineUrl, String model)
      throws IOException, InterruptedException {
    String script = "integration-tests/src/test/python/compare_engines.py";
    return run(python, script, kind, engineUrl, nodeUrl(), model, ollama()).strip();
  }

  private String run(String... words) throws IOException, InterruptedException {
    List<String> all = new ArrayList<>(List.of("env", "HOME=" + mesh.directory()));
    all.addAll(List.of(words));
    return Command.run(Checkout.find().root(), LIMIT, all).orThrow().out();
  }

  private String ollama() {
    return installed.resolve("ollama/bin/ollama").toString();
  }

  private String nodeUrl() {
    return "http://127.0.0.1:" + mesh.node(2).httpPort();
  }
}
