// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.probe;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.mesh.members.EngineModel;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Asks an Ollama for the details of its models. Asks again only for what has changed by the dates
 * in {@code /v1/models}. One probe at a time; does not block.
 */
final class OllamaInspector {
  /** The most models whose capabilities one probe queries. */
  private static final int MAX_ASKED = 8;

  /** Only the tags say whether a model runs in a cloud, so none is offered without them. */
  private static final EngineReport WITHOUT_TAGS =
      EngineReport.notReady(EngineState.SILENT, "it does not answer GET /api/tags");

  private final EngineInspector.Pages pages;

  /** By a model's entry in {@code /v1/models}, whose date changes when it is created again. */
  private final Map<JsonNode, ShownModel> capabilities = new ConcurrentHashMap<>();

  /** The same by the models' names, as of the last report. */
  private volatile Map<String, ShownModel> shown = Map.of();

  private volatile Tags tags = Tags.NONE;

  /** The answers of {@code /api/tags} and {@code /api/version} at the time of a list of models. */
  private record Tags(List<JsonNode> list, Map<String, JsonNode> byName, String version) {
    static final Tags NONE = new Tags(List.of(), Map.of(), "");
  }

  OllamaInspector(EngineInspector.Pages pages) {
    this.pages = pages;
  }

  /** Returns whether the engine has answered as an Ollama since it was last away. */
  boolean knowsEngine() {
    return !tags.version().isEmpty() || !capabilities.isEmpty();
  }

  /** Forgets all answers. An engine that was away may come back in another version. */
  void forget() {
    capabilities.clear();
    tags = Tags.NONE;
  }

  /**
   * Describes the models.
   *
   * @param list the entries of {@code /v1/models}
   * @param loaded the entries of {@code /api/ps}
   */
  CompletableFuture<EngineReport> describe(List<JsonNode> list, JsonNode loaded) {
    return CompletableFuture.allOf(askCapabilities(list), askTags(list))
        .thenApply(done ->
            list.equals(tags.list())
                ? report(list, ListedModels.byName(loaded, "model"))
                : WITHOUT_TAGS);
  }

  /** Queries the capabilities of a few new models. Later probes query the rest. */
  private CompletableFuture<Void> askCapabilities(List<JsonNode> list) {
    capabilities.keySet().retainAll(new HashSet<>(list));
    return CompletableFuture.allOf(
        list.stream()
            .filter(entry -> !capabilities.containsKey(entry))
            .limit(MAX_ASKED)
            .map(this::show)
            .toArray(CompletableFuture[]::new));
  }

  private CompletableFuture<Void> show(JsonNode entry) {
    String body =
        JsonNodeFactory.instance.objectNode().put("model", entry.path("id").asText()).toString();
    return pages
        .post("/api/show", body)
        .thenAccept(page -> {
          if (page.state() == EngineState.READY) {
            capabilities.put(entry, ShownModel.of(page.json()));
          }
        });
  }

  /** Returns what Ollama has said of a model. */
  ShownModel shown(String name) {
    return shown.getOrDefault(name, ShownModel.UNKNOWN);
  }

  private CompletableFuture<Void> askTags(List<JsonNode> list) {
    if (list.equals(tags.list())) {
      return CompletableFuture.completedFuture(null);
    }
    return pages
        .get("/api/tags")
        .thenAcceptBoth(
            pages.get("/api/version"),
            (listed, versioned) -> {
              String version = versioned.json().path("version").asText();
              if (listed.state() == EngineState.READY && versioned.state() == EngineState.READY) {
                tags =
                    new Tags(
                        list,
                        ListedModels.byName(listed.json().path("models"), "model"),
                        ShownModel.WORD.matcher(version).matches() ? version : "");
              }
            });
  }

  private EngineReport report(List<JsonNode> list, Map<String, JsonNode> running) {
    ListedModels models = new ListedModels();
    Map<String, ShownModel> byName = new HashMap<>();
    for (JsonNode entry : list) {
      String name = entry.path("id").asText();
      if (ArrivingCopies.isArriving(name)) {
        continue;
      }
      JsonNode run = running.get(name);
      ShownModel details = capabilities.getOrDefault(entry, ShownModel.UNKNOWN);
      byName.put(name, details);
      List<String> able = details.capabilities();
      models.add(
          new EngineModel(
                  name,
                  run != null,
                  run == null ? 0 : run.path("context_length").asInt(),
                  able.isEmpty() || able.contains("vision"),
                  able.isEmpty() || able.contains("tools"),
                  0)
              .withOrigin(
                  ModelOrigins.ofOllama(
                      entry, tags.byName().getOrDefault(name, MissingNode.getInstance()))),
          entry,
          EngineModelInfo.newBuilder()
              .addAllCapabilities(able)
              .setTag(ListedModels.text(tags.byName().get(name)))
              .setRunning(ListedModels.text(run))
              .setOllamaVersion(tags.version()));
    }
    shown = byName;
    return models.report(EngineKind.OLLAMA);
  }
}
