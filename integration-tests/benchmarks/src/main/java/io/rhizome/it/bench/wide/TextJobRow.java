// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wide;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.serve.MinilmRow;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Embeds passages with a job, and with requests. */
final class TextJobRow implements JobNode.Row {
  private static final int PASSAGES = 5_000;
  private static final int PER_REQUEST = 50;
  private static final int CLIENTS = 2;
  private static final int WARM_UP_PASSAGES = 200;
  private static final double MIN_COSINE = 0.9999;
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final List<String> WORDS =
      List.of(
          "the night train leaves a small town and crosses two rivers before it reaches the coast"
              .split(" ", -1));

  @Override
  public String name() {
    return "job_texts";
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "%s embeds %,d passages of 40 to 200 words, after %d for a warm-up."
            .formatted(MinilmRow.REPOSITORY, PASSAGES, WARM_UP_PASSAGES),
        "ratio: the job's time / that of %d clients that send %d passages in each request to"
            .formatted(CLIENTS, PER_REQUEST),
        "/v1/embeddings. wrong: vectors whose cosine with that of the request is below "
            + MIN_COSINE
            + ".");
  }

  @Override
  public Optional<String> skipReason() throws InterruptedException {
    return MinilmRow.findHubFault();
  }

  @Override
  public Readings run(JobNode node, Scale scale) throws IOException, InterruptedException {
    Path directory = node.mesh().directory();
    Random random = new Random(scale.seed());
    List<String> passages = Stream.generate(() -> passage(random)).limit(PASSAGES).toList();
    Files.write(directory.resolve("passages.txt"), passages);
    node.publish("pull", "hf://" + MinilmRow.REPOSITORY);
    URI uri = URI.create("http://127.0.0.1:" + node.mesh().node(1).httpPort() + "/v1/embeddings");
    var _ = request(uri, passages.subList(0, WARM_UP_PASSAGES));

    long begun = System.nanoTime();
    List<byte[]> answers = request(uri, passages);
    double ofRequests = (System.nanoTime() - begun) / 1e9;
    Readings readings = node.runJob("passages.txt", "vectors.jsonl", "");

    return readings
        .with("requests_s", ofRequests)
        .with("ratio", readings.of("job_s") / ofRequests)
        .with("wrong", countWrong(answers, Files.readAllLines(directory.resolve("vectors.jsonl"))));
  }

  private static String passage(Random random) {
    return random
        .ints(random.nextInt(40, 201), 0, WORDS.size())
        .mapToObj(WORDS::get)
        .collect(Collectors.joining(" "));
  }

  /** Returns the body of each answer, in order. */
  private static List<byte[]> request(URI uri, List<String> passages)
      throws IOException, InterruptedException {
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    Semaphore free = new Semaphore(CLIENTS);
    List<CompletableFuture<HttpResponse<byte[]>>> answers = new ArrayList<>();
    for (int first = 0; first < passages.size(); first += PER_REQUEST) {
      byte[] body =
          JSON.writeValueAsBytes(
              Map.of(
                  "model", JobNode.MODEL, "input", passages.subList(first, first + PER_REQUEST)));
      HttpRequest request =
          HttpRequest.newBuilder(uri)
              .header("Content-Type", "application/json")
              .POST(HttpRequest.BodyPublishers.ofByteArray(body))
              .build();
      free.acquire();
      answers.add(
          http.sendAsync(request, HttpResponse.BodyHandlers.ofByteArray())
              .whenComplete((answer, failure) -> free.release()));
    }
    return answers.stream().map(answer -> answer.join().body()).toList();
  }

  /** A vector that is missing on either side counts too. */
  private static int countWrong(List<byte[]> answers, List<String> results) throws IOException {
    int item = 0;
    int right = 0;
    for (byte[] answer : answers) {
      for (JsonNode expected : JSON.readTree(answer).required("data")) {
        JsonNode vector =
            JSON.readTree(item < results.size() ? results.get(item) : "{}").at("/outputs/0/data");
        right += cosine(expected.path("embedding"), vector) >= MIN_COSINE ? 1 : 0;
        item++;
      }
    }
    return Math.max(PASSAGES, results.size()) - right;
  }

  private static double cosine(JsonNode one, JsonNode other) {
    return dot(one, other) / Math.sqrt(dot(one, one) * dot(other, other));
  }

  private static double dot(JsonNode one, JsonNode other) {
    return IntStream.range(0, one.size())
        .mapToDouble(i -> one.path(i).asDouble() * other.path(i).asDouble())
        .sum();
  }
}
