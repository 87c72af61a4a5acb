// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.api.openai.ApiStyle;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.store.Datatype;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/** Writes the outcome of an object detection in the format of DeepStack's API. */
final class DetectionResponse implements ResponseListener.Unary {
  /** Hundreds of detections fit. The limit bounds their JSON tree, which no budget covers. */
  private static final int MAX_ANSWER_BYTES = 256 << 10;

  /** Frigate has room for this many, and its detector ends if it gets more. */
  private static final int FRIGATE_PREDICTIONS = 20;

  private static final ServingError NO_DETECTOR =
      new ServingError(
          ErrorCode.INVALID,
          "the model does not detect objects in images; use one for the task object-detection");
  private static final ObjectMapper JSON = new ObjectMapper();

  final CompletableFuture<HttpResponse> response = new CompletableFuture<>();

  private final PortTimer timer;
  private volatile double minConfidence;
  private volatile int maxPredictions = Integer.MAX_VALUE;

  DetectionResponse(PortTimer timer) {
    this.timer = timer;
  }

  /** Chooses the detections to report. */
  void selectFor(CameraForm form) {
    minConfidence = form.minConfidence();
    maxPredictions = form.mayBeOfFrigate() ? FRIGATE_PREDICTIONS : Integer.MAX_VALUE;
  }

  @Override
  public void onResponse(Response answer) {
    try (answer) {
      ModelInferResponse message =
          answer.size() > MAX_ANSWER_BYTES
              ? ModelInferResponse.getDefaultInstance()
              : answer.tensors();
      JsonNode detections = detections(message);
      if (detections.isArray() && detections.valueStream().allMatch(JsonNode::isObject)) {
        ResponseHeadersBuilder head =
            ResponseHeaders.builder(HttpStatus.OK)
                .contentType(MediaType.JSON)
                .add(RequestTiming.HEADER, timer.header(answer.timing()));
        AnsweringModel.of(message).forEachHeader(head::add);
        ObjectNode found = predictions(detections, !Truncation.of(message).isEmpty());
        if (found.has("truncated")) {
          head.add(Truncation.HEADER, "0");
        }
        response.complete(HttpResponse.of(head.build(), HttpData.ofUtf8(found.toString())));
      } else {
        onFailed(NO_DETECTOR);
      }
    } catch (IOException e) {
      onFailed(NO_DETECTOR);
    }
  }

  /** Parses the first element of the first output, which follows its length. */
  private static JsonNode detections(ModelInferResponse answer) throws IOException {
    if (answer.getRawOutputContentsCount() == 0
        || !answer.getOutputs(0).getDatatype().equals(Datatype.BYTES.name())
        || answer.getRawOutputContents(0).size() <= Integer.BYTES) {
      return JSON.missingNode();
    }
    return JSON.readTree(answer.getRawOutputContents(0).substring(Integer.BYTES).newInput());
  }

  private ObjectNode predictions(JsonNode detections, boolean truncated) {
    ObjectNode found = JSON.createObjectNode().put("success", true);
    ArrayNode predictions = found.putArray("predictions");
    for (JsonNode detection : detections) {
      JsonNode box = detection.path("box");
      if (box.isObject() && detection.path("score").asDouble() >= minConfidence) {
        // Detections are sorted by their score.
        if (predictions.size() == maxPredictions) {
          truncated = true;
          break;
        }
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
    if (truncated) {
      found.put("truncated", true);
    }
    return found.put("duration", 0);
  }

  @Override
  public void onFailed(ServingError error) {
    String body =
        JSON.createObjectNode().put("success", false).put("error", error.message()).toString();
    ResponseHeadersBuilder headers = ResponseHeaders.builder(error.code().http());
    ApiStyle.OLLAMA.errorHeaders(error).forEach(headers::add);
    response.complete(HttpResponse.of(headers.build(), HttpData.ofUtf8(body)));
  }
}
