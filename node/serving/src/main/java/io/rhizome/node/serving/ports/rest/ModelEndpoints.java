// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Message;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.text.MessageJson;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.protocol.inference.RepositoryIndexResponse.ModelIndex;
import io.rhizome.node.serving.api.ModelControl;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.api.VersionSuffix;
import io.rhizome.node.serving.api.VisibleModels;
import io.rhizome.node.serving.api.json.SizeLimit;
import io.rhizome.node.serving.api.json.TableFields;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.node.serving.ingress.Ingress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** The REST endpoints for health, metadata, configuration, statistics and the model repository. */
final class ModelEndpoints {
  private static final ObjectMapper JSON = new ObjectMapper(JsonRequestBody.JSON.copy());
  private static final SizeLimit BODY = new SizeLimit(64 << 10, "the most that this path takes");
  private static final String MODEL = "/v2/models/{model}";
  private static final String REPOSITORY = "/v2/repository/models/{model}";
  private static final String VERSION = MODEL + "/versions/{version}";

  private final RestGuard guard;
  private final ServedModels served;
  private final VisibleModels visible;
  private final Ingress ingress;
  private final ModelControl control;
  private final BooleanSupplier ready;
  private final InFlightBytes inFlight;
  private final RestErrors errors;

  ModelEndpoints(
      RestGuard guard,
      VisibleModels visible,
      Ingress ingress,
      ModelControl control,
      BooleanSupplier ready,
      InFlightBytes inFlight,
      RestErrors errors) {
    this.guard = guard;
    this.served = visible.served();
    this.visible = visible;
    this.ingress = ingress;
    this.control = control;
    this.ready = ready;
    this.inFlight = inFlight;
    this.errors = errors;
  }

  /** Handles a GET for a model version; fails with a {@link ModelException}. */
  private interface GetHandler {
    CompletableFuture<HttpResponse> get(Caller caller, String model, String version)
        throws MalformedException, ModelException, AccessException;
  }

  /** Handles a POST with a JSON body. */
  private interface PostHandler {
    CompletableFuture<HttpResponse> post(ServiceRequestContext ctx, JsonNode body)
        throws MalformedException, ModelException, AccessException;
  }

  void addTo(ServerBuilder server) {
    get(server, "/v2", (caller, m, v) -> done(message(served.server())));
    open(server, "/v2/health/live", (ctx, request) -> json(Map.of("live", true)));
    open(server, "/v2/health/ready", (ctx, request) -> ready());
    // Clients of TEI, llama.cpp and vLLM look here.
    open(server, "/health", (ctx, request) -> ready());
    get(
        server,
        "/v2/models",
        (caller, m, v) -> served.far().findModels().thenApply(found -> models(caller)));
    get(
        server,
        "/v2/models/stats",
        (caller, m, v) -> done(message(visible.statistics(caller, "", ""))));
    for (String path : new String[] {MODEL, VERSION}) {
      get(server, path, this::metadata);
      get(
          server,
          path + "/ready",
          (caller, m, v) -> after(served.findFarHolders(m, v), () -> modelReady(m, v)));
      get(
          server,
          path + "/config",
          (caller, m, v) -> served.config(m, v).thenApply(ModelEndpoints::message));
      get(server, path + "/stats", (caller, m, v) -> done(message(served.statistics(m, v))));
    }
    post(
        server,
        Permission.MODELS,
        "/v2/repository/index",
        (ctx, body) -> after(served.far().findModels(), () -> index(RestGuard.caller(ctx), body)));
    post(
        server,
        Permission.CONTROL,
        REPOSITORY + "/load",
        (ctx, body) -> changed(ctx, "load", control.load(model(ctx), parameters(body))));
    post(
        server,
        Permission.CONTROL,
        REPOSITORY + "/unload",
        (ctx, body) -> changed(ctx, "unload", control.unload(model(ctx), parameters(body))));
  }

  private CompletableFuture<HttpResponse> metadata(Caller caller, String model, String version)
      throws MalformedException {
    CompletableFuture<ModelMetadataResponse> metadata = ingress.metadata(model, version, caller);

    return metadata.thenCombine(
        served.isOfEngine(ingress.ownName(model))
            ? CompletableFuture.completedFuture(Map.<String, String>of())
            : served.parameters(model, version),
        (found, parameters) ->
            HttpResponse.of(
                HttpStatus.OK,
                MediaType.JSON,
                TableFields.describe(MessageJson.of(found), parameters).toString()));
  }

  private void get(ServerBuilder server, String path, GetHandler answer) {
    HttpService service =
        (ctx, request) ->
            respond(() -> {
              Caller caller = RestGuard.caller(ctx);
              String model = ctx.pathParams().getOrDefault("model", "");
              String version = ctx.pathParams().getOrDefault("version", "");
              if (model.indexOf(':') < 0) {
                return answer.get(caller, model(ctx), version);
              }
              ModelKey wanted = visible.read(caller, model, version);
              return answer.get(caller, wanted.model(), VersionSuffix.text(wanted.version()));
            });
    open(server, path, guard.of(Permission.MODELS, service));
  }

  /** Returns the model in the path, if the caller may know of it; empty if the path has none. */
  private String model(ServiceRequestContext ctx) throws AccessException {
    String model = ctx.pathParams().getOrDefault("model", "");
    if (!model.isEmpty()) {
      visible.require(RestGuard.caller(ctx), model);
    }
    return model;
  }

  private static void open(ServerBuilder server, String path, HttpService service) {
    RestServer.at(server, path, HttpMethod.GET, HttpMethod.HEAD).build(service);
  }

  private void post(ServerBuilder server, Permission permission, String path, PostHandler answer) {
    HttpService service =
        (ctx, request) ->
            HttpResponse.of(
                BodyReader.read(ctx, request, inFlight, BODY)
                    .handle((body, failure) ->
                        body == null
                            ? RestErrors.respond(
                                errors.errorOfBody(Objects.requireNonNull(failure)))
                            : respond(() -> answer.post(ctx, object(body)))));
    RestServer.at(server, path, HttpMethod.POST).build(guard.of(permission, service));
  }

  private interface Source {
    CompletableFuture<HttpResponse> get()
        throws MalformedException, ModelException, AccessException;
  }

  private HttpResponse respond(Source source) {
    try {
      return HttpResponse.of(
          source.get().exceptionally(failure -> RestErrors.respond(errors.errorOf(failure))));
    } catch (MalformedException | ModelException | AccessException e) {
      return RestErrors.respond(errors.errorOf(e));
    }
  }

  private static JsonNode object(BodyReader.Body request) throws MalformedException {
    byte[] body = request.bytes();
    request.release();
    return object(body);
  }

  /** Parses a body that is a JSON object, or empty. */
  static JsonNode object(byte[] body) throws MalformedException {
    if (body.length == 0) {
      return JSON.createObjectNode();
    }
    try {
      JsonNode json = JSON.readTree(body);
      if (json instanceof ObjectNode object) {
        return object;
      }
    } catch (JsonProcessingException e) {
      throw new MalformedException("the request's JSON is malformed: " + e.getOriginalMessage(), e);
    } catch (IOException e) {
      throw new MalformedException("the request's JSON cannot be read", e);
    }
    throw new MalformedException("the request's JSON must be an object");
  }

  private HttpResponse ready() {
    return ready.getAsBoolean()
        ? json(Map.of("live", true, "ready", true))
        : RestErrors.respond(
            new ServingError(ErrorCode.UNAVAILABLE, "the node is starting or draining"));
  }

  private HttpResponse modelReady(String model, String version) throws MalformedException {
    if (served.isReady(model, version)) {
      return json(Map.of("name", model, "ready", true));
    }
    String which = version.isEmpty() ? "" : " version " + version;
    return RestErrors.respond(
        served.notServed(
            model,
            RequestHead.parseVersion(version),
            "no model '" + model + "'" + which + ": no usable node serves it"));
  }

  /** The names of the models that are served, as KServe lists them. */
  private HttpResponse models(Caller caller) {
    List<String> names =
        visible.index(caller, true).getModelsList().stream()
            .map(ModelIndex::getName)
            .distinct()
            .toList();
    return json(Map.of("models", names));
  }

  private HttpResponse index(Caller caller, JsonNode body) throws MalformedException {
    JsonNode readyOnly = body.path("ready");
    if (!readyOnly.isMissingNode() && !readyOnly.isBoolean()) {
      throw new MalformedException("ready must be true or false");
    }
    ObjectNode index = MessageJson.of(visible.index(caller, readyOnly.asBoolean()));
    return HttpResponse.of(HttpStatus.OK, MediaType.JSON, index.path("models").toString());
  }

  private static List<String> parameters(JsonNode body) throws MalformedException {
    JsonNode parameters = body.path("parameters");
    if (!parameters.isMissingNode() && !parameters.isObject()) {
      throw new MalformedException("parameters must be an object");
    }
    List<String> names = new ArrayList<>();
    parameters.fieldNames().forEachRemaining(names::add);
    return names;
  }

  /**
   * Awaits a load or unload without a timeout. The body follows KServe; Triton's clients read only
   * the status.
   */
  private static CompletableFuture<HttpResponse> changed(
      ServiceRequestContext ctx, String verb, CompletableFuture<Void> change) {
    ctx.clearRequestTimeout();
    Map<String, Object> answer = Map.of("name", String.valueOf(ctx.pathParam("model")), verb, true);
    return change.thenApply(done -> json(answer));
  }

  private interface Answer {
    HttpResponse get() throws MalformedException;
  }

  private CompletableFuture<HttpResponse> after(CompletableFuture<Void> lookup, Answer answer) {
    return lookup.thenApply(found -> respond(() -> done(answer.get())));
  }

  private static CompletableFuture<HttpResponse> done(HttpResponse response) {
    return CompletableFuture.completedFuture(response);
  }

  private static HttpResponse json(Map<String, ?> fields) {
    JsonNode object = JSON.valueToTree(new TreeMap<>(fields));
    return HttpResponse.of(HttpStatus.OK, MediaType.JSON, object.toString());
  }

  private static HttpResponse message(Message message) {
    return HttpResponse.of(HttpStatus.OK, MediaType.JSON, MessageJson.of(message).toString());
  }
}
