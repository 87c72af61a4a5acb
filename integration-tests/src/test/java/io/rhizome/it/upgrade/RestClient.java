// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.upgrade;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.NodeProcess;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;

/** A REST client of one node that never retries. Thread-safe. */
record RestClient(HttpClient http, NodeProcess node) {
  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final ObjectMapper JSON = new ObjectMapper();

  /**
   * The first value of the last output: the class, if the model names classes.
   *
   * @param input an image, or a JSON request
   * @param key an API key, or none
   */
  String infer(String model, byte[] input, String... key) throws IOException, InterruptedException {
    JsonNode outputs = answer(model, input, key).path("outputs");
    return outputs.path(outputs.size() - 1).at("/data/0").asText();
  }

  /** Like {@link #infer}, but returns the whole response. */
  JsonNode answer(String model, byte[] input, String... key)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        request("/v2/models/" + model + "/infer").POST(BodyPublishers.ofByteArray(input));
    for (String each : key) {
      request.header("Authorization", "Bearer " + each);
    }
    return JSON.readTree(send(request));
  }

  /** Returns the text with which a language model answers a greeting. */
  String chat(String model) throws IOException, InterruptedException {
    String body =
        """
        {"model": "%s", "max_tokens": 4, "messages": [{"role": "user", "content": "Hello"}]}
        """
            .formatted(model);
    HttpRequest.Builder request =
        request("/v1/chat/completions")
            .header("Content-Type", "application/json")
            .POST(BodyPublishers.ofString(body));
    return JSON.readTree(send(request)).at("/choices/0/message/content").asText();
  }

  /** Returns the body of a page. */
  String get(String path) throws IOException, InterruptedException {
    return send(request(path));
  }

  /** Submits a job of JSON lines and returns true if it was accepted. */
  boolean submit(String id, String model, String lines) throws IOException, InterruptedException {
    String path = "/v1/jobs?model=" + model + "&id=" + id;
    return !send(request(path).POST(BodyPublishers.ofString(lines))).isEmpty();
  }

  /** The number of a job's items that have a result. */
  int done(String job) throws IOException, InterruptedException {
    return JSON.readTree(send(request("/v1/jobs/" + job))).path("done").asInt();
  }

  /** The results that a job has, one line of JSON for each. */
  List<JsonNode> results(String job) throws IOException, InterruptedException {
    try (var results =
        JSON.readerFor(JsonNode.class)
            .<JsonNode>readValues(send(request("/v1/jobs/" + job + "/results")))) {
      return results.readAll();
    }
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.httpPort() + path))
        .timeout(LIMIT);
  }

  private String send(HttpRequest.Builder request) throws IOException, InterruptedException {
    HttpResponse<String> answer = http.send(request.build(), BodyHandlers.ofString());
    if (answer.statusCode() != 200) {
      throw new IOException(
          node.name() + " answered " + answer.statusCode() + ": " + answer.body());
    }
    return answer.body();
  }
}
