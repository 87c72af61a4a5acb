// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.rhizome.node.engines.call.EngineModel;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.StreamSupport;

/**
 * Detects the kind of an engine and the models that it serves. {@code /v1/models} lists the models;
 * a second endpoint, specific to the kind, gives their limits. Thread-safe; does not block.
 */
final class EngineInspector {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** The most models of engines that a node advertises. Gateways may list more. */
  static final int MAX_MODELS = 200;

  private static final int MAX_NAME_LENGTH = 256;

  /** The most models whose capabilities one probe queries. */
  private static final int MAX_ASKED = 8;

  private static final String NO_ENGINE =
      "it answers, but neither GET /v1/models nor POST /v2/repository/index gives its models; is"
          + " that the right port?";

  private static final EngineReport LOCKED =
      EngineReport.notReady(
          EngineState.LOCKED, "it refuses the API key, or wants one: attach it with --key-file");

  private final Pages pages;
  private final Map<String, Abilities> abilities = new ConcurrentHashMap<>();

  /** The status endpoints of one engine. The futures never fail. */
  interface Pages {
    CompletableFuture<EnginePage> get(String path);

    CompletableFuture<EnginePage> post(String path, String json);
  }

  /** The capabilities that Ollama reports for a model. */
  private record Abilities(boolean images, boolean tools) {
    static final Abilities UNKNOWN = new Abilities(true, true);
  }

  EngineInspector(Pages pages) {
    this.pages = pages;
  }

  /** Probes the engine. The future never fails. */
  CompletableFuture<EngineReport> inspect() {
    return pages.get("/v1/models").thenCompose(this::inspect);
  }

  private CompletableFuture<EngineReport> inspect(EnginePage list) {
    if (list.state() != EngineState.READY) {
      return done(EngineReport.notReady(list.state(), list.body()));
    }
    return switch (list.status()) {
      case 200 -> {
        JsonNode models = json(list).path("data");
        yield models.isArray() ? describe(models) : inspectOpenInference();
      }
      case 401, 403 -> done(LOCKED);
      case 429, 503 -> done(EngineReport.notReady(EngineState.LOADING, "it is loading"));
      default -> inspectOpenInference();
    };
  }

  private CompletableFuture<EngineReport> describe(JsonNode models) {
    String owner = models.path(0).path("owned_by").asText();
    if (owner.equals("rhizome")) {
      return done(
          EngineReport.notReady(
              EngineState.UNSUPPORTED, "it is a node of Rhizome; attach the engine behind it"));
    }
    EngineKind kind = EngineKind.ofOwner(owner);
    return switch (kind) {
      // llama.cpp lists its models without a key.
      case LLAMA_CPP ->
          pages
              .get("/props")
              .thenApply(props -> props.status() == 401 ? LOCKED : llamaCpp(models, json(props)));
      case LM_STUDIO ->
          pages.get("/api/v0/models").thenApply(details -> lmStudio(models, json(details)));
      case VLLM, SGLANG -> done(EngineReport.ready(kind, named(models)));
      default ->
          pages
              .get("/api/ps")
              .thenCompose(
                  loaded ->
                      json(loaded).path("models").isArray()
                          ? askAbilities(models).thenApply(done -> ollama(models, json(loaded)))
                          : done(EngineReport.ready(kind, named(models))));
    };
  }

  /** The models of a list in the form of OpenAI; vLLM and SGLang add the length of the context. */
  private static List<EngineModel> named(JsonNode list) {
    return usable(list).stream()
        .map(
            model ->
                new EngineModel(
                    model.path("id").asText(),
                    true,
                    model.path("max_model_len").asInt(),
                    true,
                    true,
                    0))
        .toList();
  }

  private static EngineReport llamaCpp(JsonNode list, JsonNode props) {
    int context = props.path("default_generation_settings").path("n_ctx").asInt();
    int slots = props.path("total_slots").asInt();
    boolean images = props.path("modalities").path("vision").asBoolean(true);
    List<EngineModel> models =
        usable(list).stream()
            .map(
                model ->
                    new EngineModel(model.path("id").asText(), true, context, images, true, slots))
            .toList();
    return EngineReport.ready(EngineKind.LLAMA_CPP, models);
  }

  /** Queries Ollama for the capabilities of a few new models. Later probes query the rest. */
  private CompletableFuture<Void> askAbilities(JsonNode list) {
    List<String> names = usable(list).stream().map(model -> model.path("id").asText()).toList();
    abilities.keySet().retainAll(names);
    return CompletableFuture.allOf(
        names.stream()
            .filter(name -> !abilities.containsKey(name))
            .limit(MAX_ASKED)
            .map(
                name ->
                    pages
                        .post("/api/show", JSON.createObjectNode().put("model", name).toString())
                        .thenAccept(
                            shown ->
                                abilities.put(name, abilities(json(shown).path("capabilities")))))
            .toArray(CompletableFuture[]::new));
  }

  private static Abilities abilities(JsonNode told) {
    Set<String> names = new HashSet<>();
    told.forEach(ability -> names.add(ability.asText()));
    return new Abilities(
        names.isEmpty() || names.contains("vision"), names.isEmpty() || names.contains("tools"));
  }

  private EngineReport ollama(JsonNode list, JsonNode loaded) {
    Map<String, JsonNode> running = byName(loaded.path("models"), "model");
    List<EngineModel> models =
        usable(list).stream()
            .map(
                model -> {
                  String name = model.path("id").asText();
                  JsonNode run = running.get(name);
                  int context = run == null ? 0 : run.path("context_length").asInt();
                  Abilities able = abilities.getOrDefault(name, Abilities.UNKNOWN);
                  return new EngineModel(
                      name, run != null, context, able.images(), able.tools(), 0);
                })
            .toList();
    return EngineReport.ready(EngineKind.OLLAMA, models);
  }

  private static EngineReport lmStudio(JsonNode list, JsonNode details) {
    Map<String, JsonNode> known = byName(details.path("data"), "id");
    List<EngineModel> models =
        usable(list).stream()
            .map(
                model -> {
                  String name = model.path("id").asText();
                  JsonNode more = known.getOrDefault(name, MissingNode.getInstance());
                  return new EngineModel(
                      name,
                      !more.path("state").asText().equals("not-loaded"),
                      more.path("loaded_context_length").asInt(),
                      more.isMissingNode() || more.path("type").asText().equals("vlm"),
                      true,
                      0);
                })
            .toList();
    return EngineReport.ready(EngineKind.LM_STUDIO, models);
  }

  private static Map<String, JsonNode> byName(JsonNode list, String field) {
    Map<String, JsonNode> found = new HashMap<>();
    list.forEach(item -> found.put(item.path(field).asText(), item));
    return found;
  }

  /** The usable entries of a list in the form of OpenAI. */
  private static List<JsonNode> usable(JsonNode list) {
    return StreamSupport.stream(list.spliterator(), false)
        .filter(
            model -> {
              int length = model.path("id").asText().length();
              return length > 0 && length <= MAX_NAME_LENGTH;
            })
        .limit(MAX_MODELS)
        .toList();
  }

  /** Triton and others of its protocol list their models when asked by POST. */
  private CompletableFuture<EngineReport> inspectOpenInference() {
    return pages
        .post("/v2/repository/index", "{\"ready\":true}")
        .thenApply(
            index ->
                json(index).isArray()
                    ? EngineReport.ready(EngineKind.OPEN_INFERENCE, indexed(json(index)))
                    : EngineReport.notReady(EngineState.UNSUPPORTED, NO_ENGINE));
  }

  private static List<EngineModel> indexed(JsonNode index) {
    return StreamSupport.stream(index.spliterator(), false)
        .filter(model -> model.path("state").asText("READY").equals("READY"))
        .map(model -> model.path("name").asText())
        .filter(name -> !name.isEmpty() && name.length() <= MAX_NAME_LENGTH)
        .distinct()
        .limit(MAX_MODELS)
        .map(EngineModel::named)
        .toList();
  }

  private static JsonNode json(EnginePage page) {
    try {
      JsonNode parsed = page.isOk() ? JSON.readTree(page.body()) : null;
      return parsed == null ? MissingNode.getInstance() : parsed;
    } catch (JsonProcessingException e) {
      return MissingNode.getInstance();
    }
  }

  private static CompletableFuture<EngineReport> done(EngineReport report) {
    return CompletableFuture.completedFuture(report);
  }
}
