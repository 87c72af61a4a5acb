// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.api.openai.LanguageModels;
import io.rhizome.node.serving.api.openai.ModelEntry;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import io.rhizome.text.Excerpt;
import java.util.List;
import java.util.stream.Stream;

/** The lists of models in the forms of OpenAI's API, of Ollama's and of TEI's. */
final class LanguageModelEndpoints {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final RestGuard guard;
  private final LanguageModels models;

  LanguageModelEndpoints(RestGuard guard, LanguageModels models) {
    this.guard = guard;
    this.models = models;
  }

  /** Makes the answer from the models that the caller may use. */
  private interface Listing {
    HttpResponse of(ServiceRequestContext ctx, List<ModelEntry> usable);
  }

  void addTo(ServerBuilder server) {
    get(server, "/v1/models", of((ctx, usable) -> openAiList(usable)));
    get(server, "/api/tags", of((ctx, usable) -> ollamaList(usable.stream().map(ModelEntry::tag))));
    get(
        server,
        "/api/ps",
        of((ctx, usable) ->
            ollamaList(usable.stream().filter(ModelEntry::isLoaded).map(ModelEntry::running))));
    get(
        server,
        "/api/version",
        (ctx, request) ->
            HttpResponse.of(models.ollamaVersion().thenApply(LanguageModelEndpoints::version)));
    get(server, "/info", of(this::teiInfo));
    // Engines have models whose names contain slashes.
    server
        .route()
        .path("/v1/models/{*model}")
        .methods(HttpMethod.GET, HttpMethod.HEAD)
        .build(of(this::openAiModel));
  }

  private HttpService of(Listing listing) {
    return guard.of(
        Permission.MODELS,
        (ctx, request) ->
            HttpResponse.of(
                models.list(RestGuard.caller(ctx)).thenApply(usable -> listing.of(ctx, usable))));
  }

  private static void get(ServerBuilder server, String path, HttpService service) {
    RestServer.at(server, path, HttpMethod.GET, HttpMethod.HEAD).build(service);
  }

  private static HttpResponse openAiList(List<ModelEntry> usable) {
    ObjectNode list = JSON.createObjectNode().put("object", "list");
    ArrayNode data = list.putArray("data");
    usable.forEach(model -> data.add(model.openAi(model.name())));
    return json(list.toString());
  }

  private HttpResponse openAiModel(ServiceRequestContext ctx, List<ModelEntry> usable) {
    String asked = String.valueOf(ctx.pathParam("model"));
    ModelKey wanted;
    try {
      wanted = models.read(asked);
    } catch (MalformedException e) {
      return RestErrors.respond(ctx, ApiErrors.of(e));
    }
    String name = wanted.model();
    return usable.stream()
        .filter(model -> model.name().equals(name) && models.hasVersion(wanted))
        .findFirst()
        .map(model ->
            json(
                model
                    .openAi(wanted.version() != 0 || model.aliases().contains(asked) ? asked : name)
                    .toString()))
        .orElseGet(
            () -> RestErrors.respond(ctx, models.notListed(RestGuard.caller(ctx), asked, wanted)));
  }

  /** Describes the model of the parameter {@code model}, or else the caller's only one. */
  private HttpResponse teiInfo(ServiceRequestContext ctx, List<ModelEntry> usable) {
    String asked = ctx.queryParams().get("model", "");
    String name = asked.isEmpty() ? "" : models.meshName(asked);
    List<ModelEntry> fitting =
        usable.stream()
            .filter(model -> model.traits().embeds() || model.traits().ranks())
            .filter(model -> name.isEmpty() ? isOwnEntry(model, usable) : model.name().equals(name))
            .toList();
    if (fitting.size() == 1) {
      return json(fitting.get(0).teiInfo().toString());
    }
    return RestErrors.respond(
        ctx,
        fitting.isEmpty()
            ? new ServingError(
                ErrorCode.UNKNOWN_MODEL,
                "no embedder or ranker%s is served; GET /v1/models lists the models"
                    .formatted(asked.isEmpty() ? "" : " " + Excerpt.of(asked)))
            : new ServingError(
                ErrorCode.INVALID,
                "the request names no model, and nodes run %d that fit; add ?model=NAME to the path, or use a key that may use only one"
                    .formatted(fitting.size())));
  }

  /** True for a stored model, unless the entry is an alias of one that is listed too. */
  private static boolean isOwnEntry(ModelEntry model, List<ModelEntry> usable) {
    String own = model.held().model();
    return !EngineResidency.isEngineModel(model.held())
        && (own.equals(model.name())
            || usable.stream().noneMatch(other -> other.name().equals(own)));
  }

  private static HttpResponse ollamaList(Stream<ObjectNode> entries) {
    ObjectNode list = JSON.createObjectNode();
    entries.forEach(list.putArray("models")::add);
    return json(list.toString());
  }

  private static HttpResponse version(String version) {
    return json(JSON.createObjectNode().put("version", version).toString());
  }

  private static HttpResponse json(String body) {
    return HttpResponse.of(HttpStatus.OK, MediaType.JSON, body);
  }
}
