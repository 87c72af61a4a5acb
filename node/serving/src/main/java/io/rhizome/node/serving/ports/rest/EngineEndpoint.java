// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.serving.api.openai.LanguageModels;
import io.rhizome.node.serving.api.openai.TeiRequest;
import io.rhizome.node.serving.engine.ResponseOrigin;
import io.rhizome.node.serving.engine.ShowRequest;
import io.rhizome.text.Excerpt;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The requests of OpenAI's, Anthropic's and Ollama's APIs whose body names a model: an engine that
 * has the model answers them, on whichever node.
 */
final class EngineEndpoint implements HttpService {
  /** KServe's first protocol, in which TensorFlow Serving's clients also name a version. */
  private static final Pattern PREDICT =
      Pattern.compile("/v1/models/([A-Za-z0-9][\\w.:@-]*)(?:/versions/(\\w+))?:predict");

  private final InferEndpoint.Dependencies parts;
  private final LanguageModels models;

  EngineEndpoint(InferEndpoint.Dependencies parts, LanguageModels models) {
    this.models = models;
    this.parts = parts;
  }

  String spelling(String asked) {
    return models.spelling(asked);
  }

  /** Adds advice to the error for a model that the mesh does not have. */
  ServingError withAdvice(
      ServingError error, ServiceRequestContext ctx, String model, String asked) {
    if (model.isEmpty()) {
      return error;
    }
    // The client may not know the mesh's spelling, such as llama3.2-3b for llama3.2:3b.
    String message = error.message().replace("'" + model + "'", "'" + asked + "'");
    if (error.code() == ErrorCode.UNKNOWN_MODEL) {
      // The scheduler's words suggest an outage, but a model that is away has another code.
      message =
          message.replace(
                  "model '" + asked + "': no usable node holds it", "no model '" + asked + "'")
              + models.advice(RestGuard.caller(ctx), model);
    }
    return new ServingError(
        error.code(), message, error.retryNanos(), error.response(), error.reasons());
  }

  @Override
  public HttpResponse serve(ServiceRequestContext ctx, HttpRequest http) {
    if (InferCall.predicts(ctx)) {
      Matcher path = PREDICT.matcher(ctx.decodedPath());
      if (path.matches()) {
        return new InferEndpoint(parts)
            .serve(ctx, http, path.group(1), Objects.requireNonNullElse(path.group(2), ""));
      }
    }
    if (namesUnknownResponse(ctx)) {
      ErrorResponse unknown =
          ResponseOrigin.notFound(
              "no response at %s; use an id that POST /v1/responses gave through a node"
                  .formatted(Excerpt.of(ctx.path())));
      return HttpResponse.of(HttpStatus.valueOf(unknown.status()), MediaType.JSON, unknown.body());
    }
    LanguageModelCall answer = LanguageModelCall.of(this, parts, ctx, http.headers());
    boolean mayBeTei = TeiRequest.embedsAt(path(ctx)) || path(ctx).equals(TeiRequest.RERANK);
    var _ =
        parts
            .read(ctx, http)
            .thenCompose(body ->
                mayBeTei ? readTei(ctx, body, answer) : CompletableFuture.completedFuture(body))
            .whenComplete((body, failure) -> {
              if (body != null && path(ctx).equals("/api/show")) {
                show(ctx, body, answer);
              } else {
                answer.received(body, failure);
              }
            });
    return answer.response();
  }

  /** Describes a stored model that generates no text. An engine describes any other. */
  private void show(ServiceRequestContext ctx, BodyReader.Body body, LanguageModelCall answer) {
    var _ =
        CompletableFuture.completedFuture(ShowRequest.modelIn(body.bytes()))
            .thenCompose(name -> models.show(RestGuard.caller(ctx), name))
            .whenComplete((shown, failure) -> {
              if (shown != null && shown.isPresent()) {
                body.release();
                answer.respond(shown.get());
              } else {
                answer.received(body, null);
              }
            });
  }

  private CompletableFuture<BodyReader.Body> readTei(
      ServiceRequestContext ctx, BodyReader.Body body, LanguageModelCall answer) {
    return CompletableFuture.completedFuture(body)
        .thenComposeAsync(
            read -> TeiCall.read(ctx, read, models),
            body.isLarge() ? parts.threads().blocking() : Runnable::run)
        .thenApply(tei -> {
          tei.ifPresent(answer::translate);
          return body;
        })
        .whenComplete((read, failure) -> {
          if (failure != null) {
            body.release();
          }
        });
  }

  /** Returns a request's path without a trailing slash. */
  static String path(ServiceRequestContext ctx) {
    String path = ctx.path();
    return path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
  }

  /** An id without an origin leads to no engine, unless a body names the model. */
  private static boolean namesUnknownResponse(ServiceRequestContext ctx) {
    String path = path(ctx);
    boolean bodiless =
        ctx.method() != HttpMethod.POST
            || (ResponseOrigin.isStoredPath(path)
                && ctx.request().headers().contentLength() <= 0
                && !ctx.request().headers().contains("transfer-encoding"));
    return bodiless && ResponseOrigin.inPath(path).isEmpty();
  }
}
