// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.rest;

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
import io.rhizome.gossip.Residency;
import io.rhizome.node.access.Permission;
import io.rhizome.node.api.openai.LanguageModels;
import java.util.SortedMap;

/** The lists of models in the forms of OpenAI's API and of Ollama's. */
final class LanguageModelEndpoints {
  /** The release of Ollama whose API this is; clients refuse ones that are too old for them. */
  private static final String OLLAMA_VERSION = "{\"version\":\"0.13.0\"}";

  /** A placeholder for the creation time of models, which nodes do not know. */
  private static final String UNKNOWN_TIME = "1970-01-01T00:00:00Z";

  private static final ObjectMapper JSON = new ObjectMapper();

  private final RestGuard guard;
  private final LanguageModels models;

  LanguageModelEndpoints(RestGuard guard, LanguageModels models) {
    this.guard = guard;
    this.models = models;
  }

  /** Makes the answer from the models that the caller may use. */
  private interface Listing {
    HttpResponse of(ServiceRequestContext ctx, SortedMap<String, Residency> usable);
  }

  void addTo(ServerBuilder server) {
    get(server, "/v1/models", of((ctx, usable) -> openAiList(usable)));
    get(server, "/api/tags", of((ctx, usable) -> ollamaList(usable, false)));
    get(server, "/api/ps", of((ctx, usable) -> ollamaList(usable, true)));
    get(server, "/api/version", (ctx, request) -> json(OLLAMA_VERSION));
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

  private HttpResponse openAiList(SortedMap<String, Residency> usable) {
    ObjectNode list = JSON.createObjectNode().put("object", "list");
    ArrayNode data = list.putArray("data");
    usable.keySet().forEach(name -> data.add(openAi(name)));
    return json(list.toString());
  }

  private HttpResponse openAiModel(ServiceRequestContext ctx, SortedMap<String, Residency> usable) {
    String asked = String.valueOf(ctx.pathParam("model"));
    String name = models.meshName(asked);
    return usable.containsKey(name)
        ? json(openAi(name).toString())
        : RestErrors.respond(ctx, models.notListed(RestGuard.caller(ctx), asked));
  }

  private ObjectNode openAi(String name) {
    ObjectNode model =
        JSON.createObjectNode()
            .put("id", name)
            .put("object", "model")
            .put("created", 0)
            .put("owned_by", "rhizome");
    models.aliases(name).forEach(alias -> model.withArrayProperty("aliases").add(alias));
    return model;
  }

  private static HttpResponse ollamaList(SortedMap<String, Residency> usable, boolean loadedOnly) {
    ObjectNode list = JSON.createObjectNode();
    ArrayNode all = list.putArray("models");
    usable.forEach(
        (name, held) -> {
          if (!loadedOnly || held.state() == Residency.State.READY) {
            ObjectNode model =
                all.addObject()
                    .put("name", name)
                    .put("model", name)
                    .put("modified_at", UNKNOWN_TIME)
                    .put("size", 0)
                    .put("digest", held.manifest());
            model.putObject("details").put("format", "").put("family", "");
          }
        });
    return json(list.toString());
  }

  private static HttpResponse json(String body) {
    return HttpResponse.of(HttpStatus.OK, MediaType.JSON, body);
  }
}
