// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.probe;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.mesh.members.EngineModel;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Detects the kind of an engine and the models that it serves. {@code /v1/models} lists the models;
 * a second endpoint, specific to the kind, gives their limits. Thread-safe; does not block.
 */
public final class EngineInspector {
  /** The most models of engines that a node advertises. Gateways may list more. */
  public static final int MAX_MODELS = 200;

  private static final String NO_ENGINE =
      "it answers, but neither GET /v1/models nor POST /v2/repository/index gives its models; is"
          + " that the right port? If it has no list, name its model with --name NAME=NAME";

  private static final EngineReport UNKNOWN =
      EngineReport.notReady(EngineState.UNSUPPORTED, NO_ENGINE);
  private static final EngineReport LOADING =
      EngineReport.notReady(EngineState.LOADING, "it is loading");
  private static final EngineReport LOCKED =
      EngineReport.notReady(
          EngineState.LOCKED,
          "it refuses the API key, or wants one: attach it with --key-file, whose file has the key or Basic USER:PASSWORD");

  private final Pages pages;
  private final List<EngineModel> given;
  private final OllamaInspector ollama;
  private final OpenInferenceInspector openInference;

  /** The status endpoints of one engine. The futures never fail. */
  public interface Pages {
    CompletableFuture<EnginePage> get(String path);

    CompletableFuture<EnginePage> post(String path, String json);
  }

  /** Takes the names that the operator gave as the models of a server that lists none. */
  public EngineInspector(Pages pages, Collection<String> names) {
    this.given =
        names.stream()
            .filter(ListedModels::isName)
            .distinct()
            .limit(MAX_MODELS)
            .map(EngineModel::named)
            .toList();
    this.pages = pages;
    this.ollama = new OllamaInspector(pages);
    this.openInference = new OpenInferenceInspector(pages);
  }

  /**
   * Probes the engine. The future never fails.
   *
   * @param thorough whether to ask if it can still compute, which costs the engine a little work
   */
  public CompletableFuture<EngineReport> inspect(boolean thorough) {
    return pages
        .get("/v1/models")
        .thenCompose(this::inspect)
        .thenCompose(report -> thorough ? checkComputing(report) : done(report));
  }

  /** Returns what an Ollama has said of a model. */
  public ShownModel shown(String ownName) {
    return ollama.shown(ownName);
  }

  /**
   * Asks an Ollama for the context of a loaded model; 0 if it names none. The future never fails.
   */
  public CompletableFuture<Integer> askContextTokens(String ownName) {
    return pages
        .get("/api/ps")
        .thenApply(page -> ListedModels.byName(page.json().path("models"), "model").get(ownName))
        .thenApply(running -> running == null ? 0 : running.path("context_length").asInt());
  }

  private CompletableFuture<EngineReport> inspect(EnginePage list) {
    if (list.state() != EngineState.READY) {
      ollama.forget();
      return done(EngineReport.notReady(list.state(), list.body()));
    }
    return switch (list.status()) {
      case 200 -> {
        // An Ollama without models lists null.
        JsonNode models = list.json().path("data");
        yield models.isArray() || models.isNull() ? describe(models) : inspectOpenInference();
      }
      case 401, 403 -> done(LOCKED);
      case 429, 503 -> done(LOADING);
      case 404, 405 ->
          inspectOpenInference()
              .thenCompose(report ->
                  report.equals(UNKNOWN) && !given.isEmpty() ? inspectUnlisted() : done(report));
      default -> inspectOpenInference();
    };
  }

  /** vLLM and SGLang list their models from a front process, also while the engine stands still. */
  private CompletableFuture<EngineReport> checkComputing(EngineReport listed) {
    if (listed.kind() != EngineKind.VLLM && listed.kind() != EngineKind.SGLANG) {
      return done(listed);
    }
    return pages
        .get("/health_generate")
        .thenCompose(health -> {
          if (health.state() != EngineState.READY) {
            return done(EngineReport.notReady(health.state(), health.body()));
          }
          if (health.status() != 404) {
            return done(health.status() == 503 ? EngineReport.ASLEEP : listed);
          }
          // Older versions of vLLM have only this.
          return pages
              .get("/is_sleeping")
              .thenApply(page ->
                  page.json().path("is_sleeping").asBoolean() ? EngineReport.ASLEEP : listed);
        });
  }

  private CompletableFuture<EngineReport> describe(JsonNode data) {
    String owner = data.path(0).path("owned_by").asText();
    if (owner.equals("rhizome")) {
      return done(
          EngineReport.notReady(
              EngineState.UNSUPPORTED, "it is a node of Rhizome; attach the engine behind it"));
    }
    EngineKind kind = EngineKind.ofOwner(owner);
    List<JsonNode> list = ListedModels.usable(data);
    return switch (kind) {
      // llama.cpp lists its models without a key.
      case LLAMA_CPP ->
          pages
              .get("/props")
              .thenApply(props -> props.status() == 401 ? LOCKED : llamaCpp(list, props.json()));
      case LM_STUDIO ->
          pages.get("/api/v0/models").thenApply(details -> lmStudio(list, details.json()));
      case VLLM -> done(named(kind, list, entry -> entry.path("root").asText("")));
      case SGLANG ->
          sglangPath().thenApply(path -> named(kind, list, entry -> sglangRoot(entry, path)));
      default -> pages.get("/api/ps").thenCompose(running -> describeOther(list, running));
    };
  }

  /** Tells an Ollama from any other server by the answer of {@code /api/ps}. */
  private CompletableFuture<EngineReport> describeOther(List<JsonNode> list, EnginePage running) {
    if (running.state() != EngineState.READY && ollama.knowsEngine()) {
      // As another kind it would get translated requests, which lose num_ctx and the like.
      return done(EngineReport.notReady(running.state(), running.body()));
    }
    JsonNode loaded = running.json().path("models");
    return loaded.isArray()
        ? ollama.describe(list, loaded)
        : done(named(EngineKind.OPENAI, list, entry -> ""));
  }

  /** SGLang's list repeats the served name. Older versions have only the second endpoint. */
  private CompletableFuture<String> sglangPath() {
    return pages
        .get("/model_info")
        .thenCompose(page ->
            page.status() == 404
                ? pages.get("/get_model_info")
                : CompletableFuture.completedFuture(page))
        .thenApply(page -> page.json().path("model_path").asText(""));
  }

  /** The entry of a LoRA adapter has a parent, and the adapter's own path. */
  private static String sglangRoot(JsonNode entry, String modelPath) {
    return entry.hasNonNull("parent") ? entry.path("root").asText("") : modelPath;
  }

  /**
   * The models of a list in the form of OpenAI; vLLM and SGLang add the length of the context.
   *
   * @param paths gives the place from which an entry's weights were loaded; empty if unknown
   */
  private static EngineReport named(
      EngineKind kind, List<JsonNode> list, Function<JsonNode, String> paths) {
    ListedModels models = new ListedModels();
    for (JsonNode entry : list) {
      String name = entry.path("id").asText();
      String base = entry.path("parent").asText("");
      // SGLang lists a LoRA adapter by its own name, but answers that name with the base model.
      String selector =
          kind == EngineKind.SGLANG && ListedModels.isName(base) ? base + ":" + name : name;
      int context = entry.path("max_model_len").asInt();
      models.add(
          new EngineModel(
              name,
              true,
              context,
              true,
              true,
              0,
              selector,
              ModelOrigins.ofPath(paths.apply(entry))),
          entry,
          EngineModelInfo.newBuilder());
    }
    return models.report(kind);
  }

  private static EngineReport llamaCpp(List<JsonNode> list, JsonNode props) {
    int context = props.path("default_generation_settings").path("n_ctx").asInt();
    int slots = props.path("total_slots").asInt();
    JsonNode vision = props.path("modalities").path("vision");
    ListedModels models = new ListedModels();
    for (JsonNode entry : list) {
      // With --models-dir, the server loads models on demand and describes each in the list.
      boolean loaded =
          entry.path("status").path("value").asText("loaded").equals("loaded")
              && !props.path("is_sleeping").asBoolean();
      models.add(
          new EngineModel(
                  entry.path("id").asText(),
                  loaded,
                  entry.path("meta").path("n_ctx").asInt(context),
                  vision.asBoolean(true),
                  true,
                  slots)
              .withOrigin(ModelOrigins.ofLlamaCpp(entry.path("meta"))),
          entry,
          capable(
              vision.asBoolean(),
              props.path("chat_template_caps").path("supports_tool_calls").asBoolean()));
    }
    return models.report(EngineKind.LLAMA_CPP);
  }

  private static EngineReport lmStudio(List<JsonNode> list, JsonNode details) {
    Map<String, JsonNode> known = ListedModels.byName(details.path("data"), "id");
    ListedModels models = new ListedModels();
    for (JsonNode entry : list) {
      String name = entry.path("id").asText();
      JsonNode more = known.getOrDefault(name, MissingNode.getInstance());
      boolean vision = more.path("type").asText().equals("vlm");
      models.add(
          new EngineModel(
                  name,
                  !more.path("state").asText().equals("not-loaded"),
                  more.path("loaded_context_length").asInt(),
                  more.isMissingNode() || vision,
                  true,
                  0)
              .withOrigin(ModelOrigins.ofLmStudio(more)),
          entry,
          capable(vision, false));
    }
    return models.report(EngineKind.LM_STUDIO);
  }

  /** The details of a model with the capabilities that its engine confirms. */
  private static EngineModelInfo.Builder capable(boolean vision, boolean tools) {
    EngineModelInfo.Builder info = EngineModelInfo.newBuilder();
    if (vision) {
      info.addCapabilities("vision");
    }
    return tools ? info.addCapabilities("tools") : info;
  }

  private CompletableFuture<EngineReport> inspectOpenInference() {
    return openInference
        .models()
        .thenApply(found ->
            found
                .map(models -> EngineReport.ready(EngineKind.OPEN_INFERENCE, models))
                .orElse(UNKNOWN));
  }

  /** A server that has /v2 is one of the Open Inference Protocol whose list has failed. */
  private CompletableFuture<EngineReport> inspectUnlisted() {
    return pages
        .get("/v2")
        .thenCompose(tensors ->
            tensors.status() != 404 && tensors.status() != 405
                ? done(UNKNOWN)
                : pages
                    .get("/health")
                    .thenApply(health ->
                        health.status() == 503
                            ? LOADING
                            : EngineReport.ready(EngineKind.OPENAI, given)));
  }

  private static CompletableFuture<EngineReport> done(EngineReport report) {
    return CompletableFuture.completedFuture(report);
  }
}
