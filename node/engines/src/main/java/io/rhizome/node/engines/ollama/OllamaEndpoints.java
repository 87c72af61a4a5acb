// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.policy.access.CallerAccount;
import io.rhizome.node.serving.ports.rest.RestErrors;
import io.rhizome.node.serving.ports.rest.RestGuard;
import io.rhizome.node.serving.ports.rest.RestRoutes;
import io.rhizome.node.serving.ports.rest.RestServer;
import io.rhizome.text.Excerpt;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers {@code ollama pull}, {@code rm} and {@code cp}. They change only the Ollama of the node's
 * machine, and only for callers on that machine, who can call that Ollama themselves. System
 * services do not count, because a reverse proxy among them calls for strangers.
 */
public final class OllamaEndpoints {
  private final RestRoutes routes;
  private final Supplier<OllamaModels> models;

  public OllamaEndpoints(RestRoutes routes, Supplier<OllamaModels> models) {
    this.routes = routes;
    this.models = models;
  }

  public void add() {
    add(HttpMethod.POST, "/api/pull", "`rhizome model pull MODEL --on MACHINE`", this::pull);
    add(
        HttpMethod.DELETE,
        "/api/delete",
        "`rhizome model rm MODEL --on MACHINE`",
        (ctx, body) -> answer(models.get().removeOnThisMachine(model(body)), ""));
    add(
        HttpMethod.POST,
        "/api/copy",
        "`rhizome apply`, with a document of the kind Model",
        (ctx, body) -> {
          String source = text(body, "source");
          String destination = text(body, "destination");
          return answer(models.get().addName(source, destination), "");
        });
  }

  private void add(
      HttpMethod method,
      String path,
      String ofOperators,
      BiFunction<ServiceRequestContext, JsonNode, HttpResponse> operation) {
    ServingError refusal =
        new ServingError(
            ErrorCode.FORBIDDEN,
            "only a program on a node's own machine may change its Ollama, at 127.0.0.1, without an API key, and not as root or a system service; from elsewhere, an operator may: "
                + ofOperators);
    RestServer.at(routes.server(), path, method)
        .build(
            routes
                .admin()
                .responding(
                    Permission.CONTROL,
                    (ctx, body) ->
                        RestGuard.isOnThisMachine(ctx) && isOfPerson(ctx)
                            ? operation.apply(ctx, body)
                            : RestErrors.respond(refusal)));
  }

  /** Only Linux tells the account of a caller, so every account counts on other systems. */
  private static boolean isOfPerson(ServiceRequestContext ctx) {
    return !System.getProperty("os.name", "").equals("Linux")
        || CallerAccount.of(ctx.remoteAddress(), ctx.localAddress()) == CallerAccount.PERSON;
  }

  private HttpResponse pull(ServiceRequestContext ctx, JsonNode body) {
    String name = model(body);
    boolean streams = body.path("stream").asBoolean(true);
    boolean insecure = body.path("insecure").asBoolean();
    ctx.clearRequestTimeout();
    PullStream stream = new PullStream();
    CompletableFuture<Void> pull =
        models.get().pull(name, insecure, streams ? stream::onProgress : step -> {});
    // As at Ollama, a client that leaves stops the download.
    var _ = ctx.log().whenComplete().thenRun(() -> pull.cancel(false));
    if (!streams) {
      return answer(pull, "{\"status\":\"success\"}");
    }
    var unusedToo = pull.whenComplete((done, failure) -> stream.end(failure));
    return stream.response;
  }

  private static HttpResponse answer(CompletableFuture<Void> operation, String json) {
    return HttpResponse.of(
        operation
            .thenApply(done -> HttpResponse.of(HttpStatus.OK, MediaType.JSON, json))
            .exceptionally(failure -> RestErrors.respond(errorOf(failure))));
  }

  private static ServingError errorOf(Throwable failure) {
    return ApiErrors.unwrap(failure) instanceof CancellationException
        ? new ServingError(ErrorCode.CANCELLED, "the client went away")
        : ApiErrors.of(failure);
  }

  /** Older clients call the field {@code name}. */
  private static String model(JsonNode body) {
    return text(
        body, body.path("model").asText("").isEmpty() && body.has("name") ? "name" : "model");
  }

  private static String text(JsonNode body, String field) {
    JsonNode value = body.path(field);
    if (!value.isTextual() || !OllamaName.isValid(value.asText())) {
      throw new IllegalArgumentException(
          "field '%s' must name a model, such as llama3.2:3b, but is %s"
              .formatted(field, value.isMissingNode() ? "missing" : Excerpt.of(value.toString())));
    }
    return value.asText();
  }

  /** The lines of a pull in Ollama's form. A slow client misses some. */
  private static final class PullStream {
    private final HttpResponseWriter response = HttpResponse.streaming();
    private CompletableFuture<Void> consumed = CompletableFuture.completedFuture(null);

    PullStream() {
      response.write(
          ResponseHeaders.of(HttpStatus.OK, HttpHeaderNames.CONTENT_TYPE, "application/x-ndjson"));
      write(status("pulling manifest"));
    }

    synchronized void onProgress(LoadProgress step) {
      boolean last = step.bytesDone() == step.bytesTotal();
      if (step.bytesTotal() > 0 && (consumed.isDone() || last)) {
        write(
            status("pulling " + step.manifest().shortName())
                .put("digest", "sha256:" + step.manifest())
                .put("total", step.bytesTotal())
                .put("completed", step.bytesDone()));
      }
    }

    synchronized void end(@Nullable Throwable failure) {
      write(
          failure == null
              ? status("success")
              : JsonNodeFactory.instance.objectNode().put("error", errorOf(failure).message()));
      response.close();
    }

    private void write(ObjectNode line) {
      if (response.tryWrite(HttpData.ofUtf8(line + "\n"))) {
        consumed = response.whenConsumed();
      }
    }

    private static ObjectNode status(String text) {
      return JsonNodeFactory.instance.objectNode().put("status", text);
    }
  }
}
