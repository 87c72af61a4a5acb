// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.edges;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.CommonPools;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.Server;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * The parts of Ollama 0.40 that a copy between peers needs: its lists, its directory, and a pull
 * from a registry on loopback. Each model has one layer. It answers no chat, and keeps no part of
 * an interrupted pull.
 */
public final class Ollama {
  public static final int PORT = 11_434;

  private static final ObjectMapper JSON = new ObjectMapper();

  private final Path directory;
  private final Consumer<String> onWrongLayer;

  /** The manifest of each model, by the model's name. */
  private final SortedMap<String, String> manifests = new TreeMap<>();

  /** Creates an Ollama that reports the digest of each pulled layer whose bytes do not match it. */
  public Ollama(Path directory, Consumer<String> onWrongLayer) {
    this.directory = directory;
    this.onWrongLayer = onWrongLayer;
  }

  /** Adds a model with a name such as {@code llama:1b}, and the files from which peers get it. */
  public void install(String name, byte[] weights) throws IOException {
    Digest digest = Digest.sha256(weights);
    String manifest =
        "{\"layers\":[{\"digest\":\"sha256:%s\",\"size\":%d}]}".formatted(digest, weights.length);
    Digest id = Digest.sha256(manifest.getBytes(StandardCharsets.UTF_8));
    Files.createDirectories(directory.resolve("blobs"));
    Files.writeString(directory.resolve("blobs/sha256-" + id), manifest);
    Files.write(directory.resolve("blobs/sha256-" + digest), weights);
    manifests.put(name, manifest);
  }

  public Optional<String> manifest(String name) {
    return Optional.ofNullable(manifests.get(name));
  }

  public List<String> names() {
    return List.copyOf(manifests.keySet());
  }

  /** Opens the port in the calling process. */
  public void listen() {
    WebClient client =
        WebClient.builder()
            .factory(
                ClientFactory.builder()
                    .workerGroup(CommonPools.workerGroup(), false)
                    .preferHttp1(true)
                    .build())
            .responseTimeout(Duration.ZERO)
            .build();
    Server.builder()
        .http(PORT)
        .requestTimeout(Duration.ZERO)
        .serviceUnder(
            "/",
            (context, request) ->
                HttpResponse.of(
                    request
                        .aggregate()
                        .thenApplyAsync(
                            whole -> answer(whole, client),
                            context.path().equals("/api/pull")
                                ? CommonPools.blockingTaskExecutor()
                                : Runnable::run)))
        .build()
        .start()
        .join();
  }

  private HttpResponse answer(AggregatedHttpRequest request, WebClient client) {
    try {
      JsonNode body = JSON.readTree(request.contentUtf8());
      String model = body.path("model").asText();
      return switch (request.path()) {
        case "/api/version" -> json("{\"version\":\"0.40.4\"}");
        case "/api/ps" -> json("{\"models\":[]}");
        case "/v1/models" -> list("data", "{\"id\":\"%s\",\"owned_by\":\"library\"}");
        case "/api/tags" ->
            list("models", "{\"name\":\"%1$s\",\"model\":\"%1$s\",\"digest\":\"%2$s\"}");
        case "/api/show" ->
            json(
                "{\"capabilities\":[\"completion\"],\"modelfile\":\"FROM %s/blobs/sha256-%s\"}"
                    .formatted(directory, "0".repeat(64)));
        case "/api/generate" -> json("{\"done\":true,\"done_reason\":\"unload\"}");
        case "/api/pull" -> pull(model, client);
        case "/api/copy" -> copy(body.path("source").asText(), body.path("destination").asText());
        case "/api/delete" -> manifests.remove(model) == null ? notFound() : json("{}");
        default -> notFound();
      };
    } catch (IOException | CompletionException e) {
      return HttpResponse.ofJson(HttpStatus.INTERNAL_SERVER_ERROR, Map.of("error", e.toString()));
    }
  }

  /** Lists the models in a format that takes the name and then the ID. */
  private HttpResponse list(String field, String entryFormat) {
    return json(
        manifests.entrySet().stream()
            .map(model ->
                entryFormat.formatted(
                    model.getKey(),
                    Digest.sha256(model.getValue().getBytes(StandardCharsets.UTF_8))))
            .collect(Collectors.joining(",", "{\"" + field + "\":[", "]}")));
  }

  private HttpResponse pull(String name, WebClient client) throws IOException {
    if (!name.startsWith("127.0.0.1:")) {
      throw new IOException("a storm has no public registry");
    }
    String repository = "http://" + name.replaceFirst("/(.*):latest", "/v2/$1");
    String manifest = client.get(repository + "/manifests/latest").aggregate().join().contentUtf8();
    String digest = JSON.readTree(manifest).at("/layers/0/digest").asText();
    byte[] layer =
        client
            .prepare()
            .get(repository + "/blobs/{digest}")
            .pathParam("digest", digest)
            .header("range", "bytes=0-")
            .execute()
            .aggregate()
            .join()
            .content()
            .array();
    if (!digest.equals("sha256:" + Digest.sha256(layer))) {
      onWrongLayer.accept(digest);
      throw new IOException("digest mismatch");
    }
    manifests.put(name, manifest);
    return json("{\"status\":\"success\"}\n");
  }

  private HttpResponse copy(String source, String destination) {
    String manifest = manifests.get(source);
    if (manifest == null) {
      return notFound();
    }
    manifests.put(destination, manifest);
    return json("{}");
  }

  private static HttpResponse notFound() {
    return HttpResponse.ofJson(HttpStatus.NOT_FOUND, Map.of("error", "not found"));
  }

  private static HttpResponse json(String body) {
    return HttpResponse.of(HttpStatus.OK, MediaType.JSON, body);
  }
}
