// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.rest;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import com.linecorp.armeria.common.multipart.AggregatedBodyPart;
import com.linecorp.armeria.common.multipart.AggregatedMultipart;
import com.linecorp.armeria.common.multipart.Multipart;
import com.linecorp.armeria.common.util.Exceptions;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.access.Permission;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.ServingError;
import io.rhizome.node.text.Excerpt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Serves DeepStack's {@code POST /v1/vision/detection}, which video recorders such as Frigate use.
 * Takes a form with an image and returns objects with bounding boxes in pixels. Uses the model
 * {@value #MODEL}, or the one in the path {@code /v1/vision/custom/MODEL}.
 */
final class VisionEndpoint implements HttpService {
  /** The name or alias of the default detection model. */
  private static final String MODEL = "detection";

  private static final double USUAL_CONFIDENCE = 0.4;
  private static final int MAX_ANSWER_BYTES = 256 << 10;
  private static final String NO_DETECTOR =
      "the model does not detect objects in images; use one for the task object-detection";
  private static final ObjectMapper JSON = new ObjectMapper();

  private final RestGuard guard;
  private final InferEndpoint.Dependencies parts;
  private final InferEndpoint infer;

  VisionEndpoint(RestGuard guard, InferEndpoint.Dependencies parts) {
    this.guard = guard;
    this.parts = parts;
    this.infer = new InferEndpoint(parts);
  }

  @Override
  public HttpResponse serve(ServiceRequestContext ctx, HttpRequest http) {
    return HttpResponse.of(
        BodyReader.read(ctx, http, parts.serving().inFlightBytes(), parts.body())
            .thenCompose(body -> form(http.headers(), body))
            .thenCompose(form -> detect(ctx, http.headers(), form))
            .exceptionally(this::refuse));
  }

  /** Parses a multipart form and releases the body. */
  private static CompletableFuture<AggregatedMultipart> form(
      RequestHeaders headers, BodyReader.Body body) {
    return CompletableFuture.completedFuture(HttpRequest.of(headers, HttpData.wrap(body.bytes())))
        .thenCompose(request -> Multipart.from(request).aggregate())
        .whenComplete((form, failure) -> body.release())
        .exceptionallyCompose(
            failure -> failed("the form cannot be read: " + Exceptions.peel(failure).getMessage()));
  }

  private CompletableFuture<HttpResponse> detect(
      ServiceRequestContext ctx, RequestHeaders headers, AggregatedMultipart form) {
    AggregatedBodyPart image = form.field("image");
    if (image == null) {
      return failed("the form has no field 'image'");
    }
    double confidence;
    String least = text(form, "min_confidence", String.valueOf(USUAL_CONFIDENCE));
    try {
      confidence = Double.parseDouble(least);
    } catch (NumberFormatException e) {
      return failed("min_confidence: expected a number from 0 to 1, got " + Excerpt.of(least));
    }
    RequestHeadersBuilder inner =
        RequestHeaders.builder(HttpMethod.POST, ctx.path()).contentType(MediaType.JPEG);
    String key = text(form, "api_key", "");
    if (key.isEmpty()) {
      headers.forEach(
          (name, value) -> {
            if (name.equals(HttpHeaderNames.AUTHORIZATION) || name.equals(RestGuard.API_KEY)) {
              inner.add(name, value);
            }
          });
    } else {
      inner.add(RestGuard.API_KEY, key);
    }
    String model = ctx.pathParams().getOrDefault("model", MODEL);
    try {
      return guard
          .of(Permission.INFER, (same, request) -> infer.serve(same, request, model, ""))
          .serve(ctx, HttpRequest.of(inner.build(), image.content()))
          .mapData(new AnswerLimit()::count)
          .aggregate()
          .thenApply(answer -> translate(answer, confidence));
    } catch (Exception e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static <T> CompletableFuture<T> failed(String why) {
    return CompletableFuture.failedFuture(new MalformedException(why));
  }

  private static String text(AggregatedMultipart form, String field, String otherwise) {
    AggregatedBodyPart part = form.field(field);
    return part == null ? otherwise : part.contentUtf8().strip();
  }

  private static HttpResponse translate(AggregatedHttpResponse answer, double confidence) {
    try {
      JsonNode body = JSON.readTree(answer.contentUtf8());
      if (!answer.status().isSuccess()) {
        return refuse(answer.status(), body.path("error").asText());
      }
      JsonNode detections = JSON.readTree(body.at("/outputs/0/data/0").asText());
      if (!detections.isArray()) {
        return refuse(HttpStatus.BAD_REQUEST, NO_DETECTOR);
      }
      ObjectNode found = JSON.createObjectNode().put("success", true);
      ArrayNode predictions = found.putArray("predictions");
      for (JsonNode detection : detections) {
        JsonNode box = detection.path("box");
        if (box.isObject() && detection.path("score").asDouble() >= confidence) {
          predictions
              .addObject()
              .put("label", detection.path("label").asText())
              .put("confidence", detection.path("score").asDouble())
              .put("x_min", box.path("xmin").asInt())
              .put("y_min", box.path("ymin").asInt())
              .put("x_max", box.path("xmax").asInt())
              .put("y_max", box.path("ymax").asInt());
        }
      }
      return HttpResponse.of(HttpStatus.OK, MediaType.JSON, found.put("duration", 0).toString());
    } catch (JsonProcessingException e) {
      return refuse(HttpStatus.BAD_REQUEST, NO_DETECTOR);
    }
  }

  /** Limits the size of a detection response, which no memory budget covers. */
  private static final class AnswerLimit {
    private int bytes;

    HttpData count(HttpData data) {
      bytes += data.length();
      if (bytes > MAX_ANSWER_BYTES) {
        data.close();
        throw new CompletionException(new MalformedException(NO_DETECTOR));
      }
      return data;
    }
  }

  private HttpResponse refuse(Throwable failure) {
    ServingError error = parts.errors().errorOfBody(Exceptions.peel(failure));
    return refuse(HttpStatus.valueOf(error.code().http()), error.message());
  }

  private static HttpResponse refuse(HttpStatus status, String why) {
    String body = JSON.createObjectNode().put("success", false).put("error", why).toString();
    return HttpResponse.of(status, MediaType.JSON, body);
  }
}
