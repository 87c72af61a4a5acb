// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.probe;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.mesh.members.EngineModel;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Lists the models of a server of the Open Inference Protocol. The protocol itself has no list:
 * Triton has its repository index, and KServe has {@code GET /v2/models}. Thread-safe.
 */
final class OpenInferenceInspector {
  /** The most configurations that one probe asks for. Later probes ask for the rest. */
  private static final int MAX_ASKED = 16;

  private final EngineInspector.Pages pages;

  /** Whether a listed model is decoupled. Triton refuses such a model over HTTP. */
  private final Map<String, Boolean> decoupled = new ConcurrentHashMap<>();

  OpenInferenceInspector(EngineInspector.Pages pages) {
    this.pages = pages;
  }

  /** Returns the models that take requests; nothing if the server has neither list. */
  CompletableFuture<Optional<List<EngineModel>>> models() {
    return pages
        .post("/v2/repository/index", "{\"ready\":true}")
        .thenApply(EnginePage::json)
        .thenCompose(index -> index.isArray() ? indexed(index) : listed());
  }

  private CompletableFuture<Optional<List<EngineModel>>> listed() {
    return pages
        .get("/v2/models")
        .thenApply(page ->
            Optional.of(page.json().path("models"))
                .filter(JsonNode::isArray)
                .map(list -> names(stream(list)).stream().map(EngineModel::named).toList()));
  }

  private CompletableFuture<Optional<List<EngineModel>>> indexed(JsonNode index) {
    List<String> names =
        names(
            stream(index)
                .filter(model -> model.path("state").asText("READY").equals("READY"))
                .map(model -> model.path("name")));
    decoupled.keySet().retainAll(names);
    return CompletableFuture.allOf(
            names.stream()
                .filter(name -> !decoupled.containsKey(name))
                .limit(MAX_ASKED)
                .map(this::askConfiguration)
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(asked ->
            Optional.of(
                names.stream()
                    .filter(name -> !decoupled.getOrDefault(name, false))
                    .map(EngineModel::named)
                    .toList()));
  }

  private CompletableFuture<Void> askConfiguration(String name) {
    String encoded = URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
    return pages
        .get("/v2/models/" + encoded + "/config")
        .thenAccept(page -> {
          if (page.state() == EngineState.READY) {
            decoupled.put(name, page.json().at("/model_transaction_policy/decoupled").asBoolean());
          }
        });
  }

  private static Stream<JsonNode> stream(JsonNode array) {
    return StreamSupport.stream(array.spliterator(), false);
  }

  private static List<String> names(Stream<JsonNode> names) {
    return names
        .map(JsonNode::asText)
        .filter(ListedModels::isName)
        .distinct()
        .limit(EngineInspector.MAX_MODELS)
        .toList();
  }
}
