// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.setup;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.cli.output.Json;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Finds the engines that listen on loopback ports of this machine. */
final class LocalEngines {
  /** The default ports of Ollama, llama.cpp, LM Studio, vLLM and SGLang. */
  static final String USUAL_PORTS = "11434,8080,1234,8000,30000";

  private static final int TIMEOUT_MILLIS = 5_000;
  private static final int MAX_LIST_BYTES = 4 << 20;

  private LocalEngines() {}

  /** Asks all ports at once for their models, and returns the URLs of those that list some. */
  static List<String> find(List<Integer> ports) {
    List<String> urls = ports.stream().distinct().map(port -> "http://127.0.0.1:" + port).toList();
    List<CompletableFuture<String>> answers = urls.stream().map(LocalEngines::ask).toList();
    return answers.stream().map(CompletableFuture::join).filter(url -> !url.isEmpty()).toList();
  }

  /** Completes with the URL if an engine answers there, and otherwise with an empty string. */
  private static CompletableFuture<String> ask(String url) {
    return CompletableFuture.supplyAsync(
            () -> isEngine(url) ? url : "", task -> new Thread(task, "rhizome-find-engine").start())
        .completeOnTimeout("", TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
  }

  private static boolean isEngine(String url) {
    try {
      HttpURLConnection http =
          (HttpURLConnection) URI.create(url + "/v1/models").toURL().openConnection(Proxy.NO_PROXY);
      http.setConnectTimeout(TIMEOUT_MILLIS);
      http.setReadTimeout(TIMEOUT_MILLIS);
      http.setInstanceFollowRedirects(false);
      try (InputStream body = http.getInputStream()) {
        return isEngineList(Json.MAPPER.readTree(body.readNBytes(MAX_LIST_BYTES)));
      } finally {
        http.disconnect();
      }
    } catch (IOException e) {
      // Nothing listens there, or a program of another kind.
      return false;
    }
  }

  /** An Ollama without models lists null. Another node of Rhizome is no engine. */
  private static boolean isEngineList(JsonNode list) {
    JsonNode models = list.path("data");
    return models.isNull()
        ? list.path("object").asText().equals("list")
        : models.path(0).has("id") && !models.path(0).path("owned_by").asText().equals("rhizome");
  }
}
