// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.LocalMesh;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The life of a GGUF model on two nodes whose {@code llama-server} is the mock engine. */
final class GgufIT {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final String PROGRAM =
      """
      #!/bin/sh
      while [ $# -gt 0 ]; do
        case $1 in --model) file=$2;; --alias) name=$2;; --host) host=$2;; --port) port=$2;; esac
        shift
      done
      [ -f "$file" ] && [ "$host" = 127.0.0.1 ] && [ -n "$LLAMA_API_KEY" ] || exit 2
      exec '%s/bin/java' -XX:TieredStopAtLevel=1 -Xmx64m -cp '%s' %s kind=llama_cpp port=$port models=$name
      """;
  private static final String CHAT =
      """
      {"model":"chat","max_tokens":3,"stream":true,"messages":[{"role":"user","content":"Count."}]}
      """;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private LocalMesh mesh;

  @BeforeEach
  void start() throws Exception {
    mesh = LocalMesh.create(Checkout.find(), 2);
    mesh.useQuickJit();
    Path program = mesh.directory().resolve("llama-server");
    Files.writeString(
        program,
        PROGRAM.formatted(
            System.getProperty("java.home"),
            System.getProperty("java.class.path"),
            MockEngine.class.getName()));
    assertThat(program.toFile().setExecutable(true)).isTrue();
    mesh.node(1).setEnvironment("PATH", mesh.directory() + ":" + System.getenv("PATH"));
    mesh.node(1).start();
    mesh.node(2).start("--set", "executor.llamaServer=" + program);
    mesh.awaitReady();
    mesh.awaitMembers();
  }

  @AfterEach
  void stop() {
    mesh.close();
  }

  @Test
  void aModelIsServedRestartedEvictedFetchedAndStopped() throws Exception {
    long freeMib = rejectsAContextThatDoesNotFit();

    push("chat", freeMib * 6 / 10).orThrow();
    mesh.awaitHolders("chat", 1);
    assertAnswerBy(1);
    assertThat(send(request("/v1/models")).body()).contains("\"id\":\"chat\"");

    restartsAServerThatDies();

    // The mock takes no memory, so this push evicts the idle model and still does not fit.
    assertThat(push("large", freeMib * 13 / 10).exit()).isNotZero();
    refusesOllamaStop();
    assertThat(children(1)).isEmpty();
    assertAnswerBy(1);

    mesh.load(2, "chat");
    leavesNoProcessAfterAKill();
    assertAnswerBy(2);
  }

  /** Returns the free memory that the error states. */
  private long rejectsAContextThatDoesNotFit() throws Exception {
    String error = push("huge", 16_000_000).err();
    Matcher free = Pattern.compile("has (\\d+) MiB left; lower its parameter").matcher(error);
    assertThat(free.find()).as(error).isTrue();
    return Long.parseLong(free.group(1));
  }

  private void refusesOllamaStop() throws Exception {
    String stop = "{\"model\":\"chat\",\"keep_alive\":0}";
    HttpResponse<String> answer =
        send(request("/api/generate").POST(BodyPublishers.ofString(stop)));
    assertThat(answer.body()).contains("rhizome model unload");
    assertThat(answer.statusCode()).isEqualTo(400);
  }

  private void restartsAServerThatDies() {
    ProcessHandle server =
        children(1).stream()
            .filter(child -> child.info().command().orElse("").endsWith("/java"))
            .findFirst()
            .orElseThrow();
    server.destroyForcibly();
    Awaitility.await().atMost(LIMIT).until(() -> !server.isAlive());
    Awaitility.await().atMost(LIMIT).untilAsserted(() -> assertAnswerBy(1));
  }

  private void leavesNoProcessAfterAKill() {
    List<ProcessHandle> started = children(1);
    assertThat(started).isNotEmpty();
    process(1).destroyForcibly();
    // A zombie counts as alive, but has no command.
    Awaitility.await()
        .atMost(LIMIT)
        .until(() -> started.stream().allMatch(child -> child.info().command().isEmpty()));
  }

  private Command push(String name, long contextMib) throws Exception {
    String file = Checkout.find().root().resolve("deploy/models/header.gguf").toString();
    // Eight contexts take 1 MiB a token.
    return mesh.tryToOperate(
        1,
        "model",
        "push",
        file,
        "--name=" + name,
        "--param=parallel=8",
        "--param=context=" + contextMib);
  }

  private ProcessHandle process(int node) {
    return ProcessHandle.of(mesh.node(node).pid()).orElseThrow();
  }

  private List<ProcessHandle> children(int node) {
    return process(node).descendants().toList();
  }

  private void assertAnswerBy(int node) throws Exception {
    HttpResponse<String> answer =
        send(request("/v1/chat/completions").POST(BodyPublishers.ofString(CHAT)));
    assertThat(answer.body()).contains("\"content\":\"2 \"", "data: [DONE]");
    assertThat(answer.headers().firstValue("rhizome-served-by")).contains(mesh.node(node).name());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + mesh.node(2).httpPort() + path))
        .timeout(LIMIT);
  }

  private HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
    return http.send(request.build(), BodyHandlers.ofString());
  }
}
