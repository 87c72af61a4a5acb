// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.engine.MockEngine.Fault;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

final class MockEngineTest {
  private static final String CHAT =
      "{\"model\":\"qwen3\",\"max_tokens\":%d,\"stream\":%b,"
          + "\"messages\":[{\"role\":\"user\",\"content\":\"hello\"}]}";

  private final HttpClient http = HttpClient.newHttpClient();

  private HttpRequest chat(MockEngine engine, int tokens, boolean stream) {
    return HttpRequest.newBuilder(URI.create(engine.url() + "/v1/chat/completions"))
        .POST(BodyPublishers.ofString(CHAT.formatted(tokens, stream)))
        .build();
  }

  @Test
  void streamsOneTokenPerEventAndStopsWhenTheClientLeaves() throws Exception {
    try (MockEngine engine = MockEngine.start("models=qwen3")) {
      List<String> lines = http.send(chat(engine, 3, true), BodyHandlers.ofLines()).body().toList();
      assertThat(lines).filteredOn(line -> line.contains("\"content\"")).hasSize(3);
      assertThat(lines).contains("data: [DONE]");

      HttpResponse<InputStream> endless =
          http.send(chat(engine, 900_000_000, true), BodyHandlers.ofInputStream());
      assertThat(endless.body().read()).isEqualTo('d');
      endless.body().close();
      Awaitility.await().until(() -> engine.counters().cancelled() == 1);
      assertThat(engine.counters().running()).isZero();
    }
  }

  @Test
  void aStalledModelHoldsRequestsBackUntilItWorksAgain() throws Exception {
    try (MockEngine engine = MockEngine.start("models=qwen3")) {
      engine.fail(Fault.STALL);
      var answer = http.sendAsync(chat(engine, 2, false), BodyHandlers.ofString());
      Awaitility.await().until(() -> engine.counters().waiting() == 1);
      engine.fail(Fault.NONE);
      assertThat(new ObjectMapper().readTree(answer.join().body()).at("/choices/0/message/content"))
          .hasToString("\"0 1 \"");
    }
  }

  @Test
  void refusesPromptsThatAreTooLongAndNamesTheLimit() throws IOException, InterruptedException {
    try (MockEngine engine = MockEngine.start("kind=vllm", "models=qwen3", "contextTokens=100")) {
      HttpResponse<String> refused =
          http.send(chat(engine, 100, false), BodyHandlers.ofString(StandardCharsets.UTF_8));
      assertThat(refused.statusCode()).isEqualTo(400);
      assertThat(refused.body()).contains("100 tokens");
    }
  }
}
