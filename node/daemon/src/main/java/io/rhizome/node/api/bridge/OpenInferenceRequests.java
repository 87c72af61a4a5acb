// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.bridge;

import io.rhizome.node.api.RefusedException;
import io.rhizome.node.api.json.OpenInferenceJson;
import io.rhizome.node.engines.EngineRequest;
import io.rhizome.node.engines.EngineResidency;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.ErrorCode;
import io.rhizome.node.serving.InFlightBytes;
import io.rhizome.node.serving.InboundRequest;
import io.rhizome.node.serving.InboundStream;
import io.rhizome.scheduler.Request;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Calls attached servers of the Open Inference Protocol. Converts JSON off the event loops. */
final class OpenInferenceRequests {
  private static final int MAX_METADATA_BYTES = 256 << 10;

  private final EngineBridge.Dependencies parts;

  OpenInferenceRequests(EngineBridge.Dependencies parts) {
    this.parts = parts;
  }

  /** Runs a request. The caller releases {@code hold} when it has used the result. */
  CompletableFuture<ModelInferResponse> infer(
      InboundRequest inbound, CollectedAnswer answer, InFlightBytes.Hold hold) {
    if (!hold.grow(inbound.message().length)) {
      return CompletableFuture.failedFuture(
          new RefusedException(ErrorCode.OVERLOADED, hold.refusal()));
    }
    return CompletableFuture.completedFuture(inbound)
        .thenAcceptAsync(request -> send(request, answer, hold), parts.blocking())
        .thenCompose(sent -> answer.body)
        .thenApplyAsync(
            body ->
                answer.label(
                    parse(body, answer, hold).setId(RequestHead.idIn(inbound.message())),
                    inbound.request()),
            parts.blocking());
  }

  private void send(InboundRequest inbound, CollectedAnswer answer, InFlightBytes.Hold hold) {
    try {
      EngineRequest message =
          OpenInferenceJson.request(
              inbound.request().model(), inbound.message(), parts.maxBytes(), hold);
      // Serving accounts for the body from here on.
      hold.shrink(message.body().length);
      answer.call.set(
          parts.serving().stream(
              new InboundStream(
                  message,
                  inbound.request(),
                  inbound.deadlineNanos(),
                  inbound.timers(),
                  inbound.caller()),
              answer));
    } catch (IOException | MalformedException | RefusedException e) {
      throw new CompletionException(e);
    }
  }

  private ModelInferResponse.Builder parse(
      byte[] body, CollectedAnswer answer, InFlightBytes.Hold hold) {
    try {
      int jsonBytes =
          answer.header(OpenInferenceJson.JSON_BYTES).map(Integer::parseInt).orElse(body.length);
      return OpenInferenceJson.response(body, jsonBytes, parts.maxBytes(), hold);
    } catch (MalformedException | NumberFormatException e) {
      throw malformed(e);
    } catch (RefusedException e) {
      throw new CompletionException(e);
    }
  }

  /** Asks a server for the tensors of a model. */
  CompletableFuture<ModelMetadataResponse> metadata(Request request) {
    InFlightBytes.Hold hold = parts.serving().inFlightBytes().hold();
    CollectedAnswer answer = new CollectedAnswer(hold, MAX_METADATA_BYTES);
    EngineRequest message =
        new EngineRequest("GET", "/v2/models/" + request.model(), Map.of(), new byte[0]);
    long deadlineNanos = System.nanoTime() + parts.defaultTimeoutNanos();
    answer.call.set(
        parts.serving().stream(
            new InboundStream(message, request, deadlineNanos, parts.timers().get(), null),
            answer));
    return answer
        .body
        .whenComplete((body, failure) -> hold.release())
        .thenApply(
            body -> {
              try {
                return OpenInferenceJson.metadata(body)
                    .setName(request.model())
                    .addVersions(Long.toString(EngineResidency.VERSION))
                    .build();
              } catch (IOException e) {
                throw malformed(e);
              }
            });
  }

  private static CompletionException malformed(Exception cause) {
    return new CompletionException(
        new RefusedException(
            ErrorCode.MODEL_FAILED, "the engine's response is malformed: " + cause.getMessage()));
  }
}
