// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.engine.MockEngine.Fault;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests wait at the node of an engine, and the engine gets as many as it runs at once. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class EngineQueueIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  /** Fewer than the 64 waiting requests that a node on a slow machine never sheds. */
  private static final int BURST = 60;

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private MockEngine small;
  private MockEngine large;
  private LocalMesh mesh;

  @BeforeAll
  void start() throws Exception {
    small = MockEngine.start("kind=llama_cpp", "models=small", "slots=2", "stepMillis=10");
    large = MockEngine.start("kind=vllm", "models=large", "slots=256", "stepMillis=10");
    mesh = LocalMesh.create(Checkout.find(), 1);
    mesh.useQuickJit();
    mesh.node(1).start("--set", "engines=" + small.url() + "," + large.url());
    mesh.awaitReady();
    for (String model : List.of("small", "large")) {
      Awaitility.await()
          .atMost(LIMIT)
          .until(() -> chat(model, "standard", 1, false).join().statusCode() == 200);
    }
  }

  @AfterAll
  void stop() {
    small.close();
    large.close();
    mesh.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aChatOvertakesWaitingBatchRequests(boolean stream) {
    long before = small.counters().completed();
    List<CompletableFuture<HttpResponse<String>>> items = chats(12, "small", "batch", 50, stream);
    Awaitility.await().atMost(LIMIT).until(() -> small.counters().completed() > before);

    assertThat(small.counters().waiting()).isZero();
    assertThat(chat("small", "interactive", 1, stream).join().statusCode()).isEqualTo(200);

    assertThat(items).anyMatch(item -> !item.isDone());
    assertThat(items).allMatch(item -> item.join().statusCode() == 200);
  }

  @Test
  void anEngineThatBatchesGetsAWholeBurstBeforeItAnswers() {
    large.fail(Fault.STALL);
    List<CompletableFuture<HttpResponse<String>>> burst =
        chats(BURST, "large", "standard", 50, true);

    Awaitility.await()
        .atMost(LIMIT)
        .until(() -> large.counters().running() + large.counters().waiting() == BURST);

    large.fail(Fault.NONE);
    assertThat(burst).allMatch(chat -> chat.join().statusCode() == 200);
  }

  private List<CompletableFuture<HttpResponse<String>>> chats(
      int count, String model, String priority, int tokens, boolean stream) {
    return IntStream.range(0, count).mapToObj(i -> chat(model, priority, tokens, stream)).toList();
  }

  private CompletableFuture<HttpResponse<String>> chat(
      String model, String priority, int tokens, boolean stream) {
    String body =
        """
        {"model":"%s","max_tokens":%d,"stream":%b,"messages":[{"role":"user","content":"Count."}]}
        """
            .formatted(model, tokens, stream);
    URI uri = URI.create("http://127.0.0.1:" + mesh.node(1).httpPort() + "/v1/chat/completions");
    return http.sendAsync(
        HttpRequest.newBuilder(uri)
            .header("Content-Type", "application/json")
            .header("rhizome-class", priority)
            .timeout(LIMIT)
            .POST(BodyPublishers.ofString(body))
            .build(),
        BodyHandlers.ofString());
  }
}
