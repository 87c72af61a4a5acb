// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * The stock clients get the same from a real Ollama and a real llama.cpp as from a node that is one
 * hop away from them. The calls are in {@code compare_engines.py}.
 *
 * <p>{@code RHIZOME_REAL_ENGINES} names a directory that {@code .ci/install-engines} filled, and
 * {@code RHIZOME_OPENAI_PYTHON} a Python with the packages {@code openai}, {@code anthropic} and
 * {@code ollama}. Without them the tests are skipped, and say so.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class RealEnginesIT {
  private static final Duration LIMIT = Duration.ofMinutes(6);
  private static final String OLLAMA_MODEL = "brief:135m";
  private static final String LLAMA_MODEL = "smol-cpp";

  /** Small, so that a prompt which fills it takes little time. */
  private static final String CONTEXT_TOKENS = "256";

  private final HttpClient http = HttpClient.newHttpClient();
  private final List<Process> engines = new ArrayList<>();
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
    mesh = LocalMesh.create(Checkout.find(), 2, List.of(), PortPlan.free(2, new Random()));
    mesh.useQuickJit();
    startOllama();
    startLlama(gguf);
    mesh.node(1).start("--set", "engines=" + ollamaUrl + "," + llamaUrl);
    mesh.node(2).start();
    createModel(gguf);
    mesh.awaitReady();
    awaitPage(nodeUrl() + "/api/tags", OLLAMA_MODEL);
    awaitPage(nodeUrl() + "/api/tags", LLAMA_MODEL);
  }

  private void startOllama() throws IOException {
    ollamaUrl = "http://127.0.0.1:" + PortPlan.freeTcpPort();
    launch(
        List.of(ollama(), "serve"),
        Map.of(
            "OLLAMA_HOST",
            ollamaUrl,
            "OLLAMA_MODELS",
            mesh.directory().resolve("ollama-models").toString(),
            "OLLAMA_NO_CLOUD",
            "1",
            "OLLAMA_KEEP_ALIVE",
            "30m",
            "OLLAMA_CONTEXT_LENGTH",
            CONTEXT_TOKENS));
  }

  private void startLlama(Path gguf) throws IOException {
    int port = PortPlan.freeTcpPort();
    llamaUrl = "http://127.0.0.1:" + port;
    List<String> words = new ArrayList<>();
    words.addAll(List.of(installed.resolve("llama/bin/llama-server").toString(), "--offline"));
    words.addAll(List.of("--host", "127.0.0.1", "--port", Integer.toString(port)));
    words.addAll(List.of("-m", gguf.toString(), "--alias", LLAMA_MODEL));
    words.addAll(List.of("-t", "1", "-np", "1", "-c", CONTEXT_TOKENS));
    launch(words, Map.of());
  }

  private void launch(List<String> words, Map<String, String> variables) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(words)
            .redirectErrorStream(true)
            .redirectOutput(mesh.directory().resolve("engine-" + engines.size() + ".log").toFile());
    builder.environment().putAll(variables);
    builder.environment().put("HOME", mesh.directory().toString());
    engines.add(builder.start());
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
  }

  private void awaitPage(String url, String part) {
    HttpRequest request = HttpRequest.newBuilder(URI.create(url)).build();
    Awaitility.await(part + " at " + url)
        .atMost(LIMIT)
        .ignoreException(ConnectException.class)
        .until(() -> http.send(request, BodyHandlers.ofString()).body().contains(part));
  }

  @AfterAll
  void stop() {
    for (Process engine : engines) {
      List<ProcessHandle> runners = engine.descendants().toList();
      engine.destroyForcibly().onExit().join();
      runners.forEach(ProcessHandle::destroyForcibly);
    }
    if (mesh != null) {
      mesh.close();
    }
  }

  @Test
  void aNodeAnswersLikeOllama() throws IOException, InterruptedException {
    assertThat(compare("ollama", ollamaUrl, OLLAMA_MODEL)).endsWith(" calls, 0 different");
  }

  @Test
  void aNodeAnswersLikeLlamaCpp() throws IOException, InterruptedException {
    assertThat(compare("llama.cpp", llamaUrl, LLAMA_MODEL)).endsWith(" calls, 0 different");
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
