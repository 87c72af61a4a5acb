// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.engines.AttachedOllama;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.store.Digest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The calls of Ollama's management API, as of its releases 0.24 to 0.40. Thread-safe; does not
 * block.
 */
record OllamaApi(AttachedOllama ollama, NodeRuntime runtime) {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  /** Ollama's own limit on a load that makes no progress is five minutes. */
  private static final Duration LOAD_LIMIT = Duration.ofMinutes(15);

  private static final Duration PROBE_PAUSE = Duration.ofMillis(100);
  private static final int MAX_PROBES = 30;

  CompletableFuture<Void> load(EngineModel model) {
    String path = ollama.embeds(model) ? "/api/embed" : "/api/generate";
    ObjectNode body = named(model.ownName()).put("stream", false);
    return call("POST", path, body, LOAD_LIMIT).thenAccept(json -> {});
  }

  CompletableFuture<Void> unload(EngineModel model) {
    ObjectNode body = named(model.ownName()).put("keep_alive", 0).put("stream", false);
    return call("POST", "/api/generate", body, LIMIT).thenAccept(json -> ollama.probeSoon());
  }

  CompletableFuture<Void> delete(String name) {
    return call("DELETE", "/api/delete", named(name), LIMIT).thenAccept(json -> {});
  }

  /** Gives a model a second name. */
  CompletableFuture<Void> copy(String source, String destination) {
    ObjectNode body =
        JsonNodeFactory.instance.objectNode().put("source", source).put("destination", destination);
    return call("POST", "/api/copy", body, LIMIT).thenAccept(json -> {});
  }

  /** Returns a model's Modelfile; empty if Ollama cannot describe the model. */
  CompletableFuture<String> modelfile(String name) {
    return send("POST", "/api/show", bytes(named(name)), LIMIT)
        .thenApply(answer -> answer.json().path("modelfile").asText());
  }

  /** Returns the entries of {@code /api/tags}. */
  CompletableFuture<List<JsonNode>> tags() {
    return get("/api/tags").thenApply(json -> json.path("models").valueStream().toList());
  }

  /** Returns the digest of the manifest that an entry of {@code /api/tags} names. */
  static Optional<Digest> idOf(JsonNode tag) {
    return Optional.of(tag.path("digest").asText().replaceFirst("^sha256[:-]", ""))
        .filter(hex -> hex.matches("[0-9a-f]{64}"))
        .map(Digest::parse);
  }

  CompletableFuture<List<String>> names() {
    return tags().thenApply(tags -> tags.stream().map(tag -> tag.path("name").asText()).toList());
  }

  /** Returns Ollama's release, such as {@code 0.40.4}. */
  CompletableFuture<String> version() {
    return get("/api/version")
        .thenApply(json -> json.path("version").asText())
        .thenApply(text -> text.matches("[\\w.+-]{1,32}") ? text : "of an unknown release");
  }

  /** Returns whether a release is known to be older than {@code 0.minor}. */
  static boolean isBefore(int minor, String version) {
    return version.matches("0\\.\\d{1,4}\\..*")
        && Integer.parseInt(version.split("\\.", -1)[1]) < minor;
  }

  private CompletableFuture<JsonNode> get(String path) {
    return send("GET", path, new byte[0], LIMIT).thenCompose(OllamaApi::requireOk);
  }

  CompletableFuture<Boolean> hasLayer(String digest) {
    return send("HEAD", "/api/blobs/" + digest, new byte[0], LIMIT)
        .thenApply(AttachedOllama.Answer::isOk);
  }

  /** Stores a layer. Ollama verifies its digest. */
  CompletableFuture<Void> putLayer(String digest, byte[] content) {
    return send("POST", "/api/blobs/" + digest, content, LIMIT)
        .thenCompose(OllamaApi::requireOk)
        .thenAccept(json -> {});
  }

  /**
   * Lets Ollama download a model from the registry in its name. Cancelling the future stops that,
   * and Ollama keeps what it has for the next pull.
   */
  CompletableFuture<AttachedOllama.Answer> pull(
      String name, boolean insecure, Consumer<JsonNode> onProgress) {
    return ollama.send(
        "POST", "/api/pull", bytes(named(name).put("insecure", insecure)), onProgress);
  }

  /** Completes when the node has seen a change of Ollama's models, or after a few seconds. */
  CompletableFuture<Void> awaitProbe(BooleanSupplier seen) {
    return awaitProbe(seen, MAX_PROBES);
  }

  private CompletableFuture<Void> awaitProbe(BooleanSupplier seen, int probesLeft) {
    if (probesLeft == 0 || seen.getAsBoolean()) {
      return CompletableFuture.completedFuture(null);
    }
    ollama.probeSoon();
    return CompletableFuture.runAsync(() -> {}, runtime.delayed(PROBE_PAUSE))
        .thenCompose(done -> awaitProbe(seen, probesLeft - 1));
  }

  private CompletableFuture<JsonNode> call(
      String method, String path, ObjectNode body, Duration limit) {
    return send(method, path, bytes(body), limit).thenCompose(OllamaApi::requireOk);
  }

  private CompletableFuture<AttachedOllama.Answer> send(
      String method, String path, byte[] body, Duration limit) {
    return runtime
        .orTimeout(ollama.send(method, path, body, line -> {}), limit)
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(
                failure instanceof TimeoutException
                    ? new ModelException(
                        ModelException.Code.UNAVAILABLE,
                        "Ollama did not answer %s within %d s; see its log"
                            .formatted(path, limit.toSeconds()))
                    : failure));
  }

  static CompletableFuture<JsonNode> requireOk(AttachedOllama.Answer answer) {
    if (answer.isOk()) {
      return CompletableFuture.completedFuture(answer.json());
    }
    ModelException.Code code =
        answer.status() == 404 ? ModelException.Code.NOT_FOUND : ModelException.Code.LOCAL_FAULT;
    return CompletableFuture.failedFuture(new ModelException(code, "Ollama: " + answer.error()));
  }

  /** Blocks until a call has ended. An interrupt cancels the call. */
  static <T> T await(CompletableFuture<T> call) throws ModelException, InterruptedException {
    try {
      return call.get();
    } catch (InterruptedException e) {
      call.cancel(false);
      throw e;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof ModelException failure) {
        throw failure;
      }
      throw new IllegalStateException(e);
    }
  }

  private static ObjectNode named(String model) {
    return JsonNodeFactory.instance.objectNode().put("model", model);
  }

  private static byte[] bytes(ObjectNode body) {
    return body.toString().getBytes(StandardCharsets.UTF_8);
  }
}
