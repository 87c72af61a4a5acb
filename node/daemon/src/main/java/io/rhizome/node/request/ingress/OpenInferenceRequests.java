// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.ingress;

import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.core.access.Caller;
import io.rhizome.node.core.engines.DeferredCall;
import io.rhizome.node.core.engines.EngineRequest;
import io.rhizome.node.core.engines.EngineResidency;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.request.api.RefusedException;
import io.rhizome.node.request.api.json.OpenInferenceJson;
import io.rhizome.node.request.serving.InboundStream;
import io.rhizome.node.request.serving.names.ModelNames.Target;
import io.rhizome.node.request.serving.reply.ErrorCode;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** Calls attached servers of the Open Inference Protocol. Converts JSON off the event loops. */
final class OpenInferenceRequests {
  private static final int MAX_METADATA_BYTES = 256 << 10;

  private final Ingress.Dependencies parts;

  OpenInferenceRequests(Ingress.Dependencies parts) {
    this.parts = parts;
  }

  /**
   * Converts an encoded {@code ModelInferRequest} for a version of the server, or 0 for its
   * default.
   */
  EngineRequest request(Target target, long version, byte[] message)
      throws MalformedException, RefusedException {
    InFlightBytes.Hold hold = parts.serving().inFlightBytes().hold();
    try {
      RefusedException.reserveOrThrow(hold, message.length);
      EngineRequest json =
          OpenInferenceJson.request(target.model(), message, parts.maxBytes(), hold);
      String path =
          version == 0
              ? json.path()
              : json.path().replaceFirst("/infer$", "/versions/" + version + "/infer");
      return new EngineRequest(json.method(), path, json.headers(), json.body());
    } catch (IOException e) {
      throw new MalformedException("the request has no JSON form: " + e.getMessage(), e);
    } finally {
      hold.release();
    }
  }

  /** Converts the answer to the request with that id, once it is complete. */
  CompletableFuture<ModelInferResponse> response(CollectedAnswer answer, Target target, String id) {
    return answer.body.thenApplyAsync(
        body -> answer.label(parse(body, answer).setId(id), target), parts.threads().blocking());
  }

  private ModelInferResponse.Builder parse(byte[] body, CollectedAnswer answer) {
    try {
      int jsonBytes =
          answer.header(OpenInferenceJson.JSON_BYTES).map(Integer::parseInt).orElse(body.length);
      return OpenInferenceJson.response(body, jsonBytes, parts.maxBytes(), answer.hold());
    } catch (MalformedException | NumberFormatException e) {
      throw malformed(e);
    } catch (RefusedException e) {
      throw new CompletionException(e);
    }
  }

  /** Asks a server for the tensors of a model. */
  CompletableFuture<ModelMetadataResponse> metadata(Target target, Caller caller) {
    Request request = new RequestHints(Priority.STANDARD, "").request(target, 0, caller);
    DeferredCall call = new DeferredCall();
    InFlightBytes.Hold hold = parts.serving().inFlightBytes().hold();
    CollectedAnswer answer = new CollectedAnswer(hold, MAX_METADATA_BYTES, call);
    EngineRequest message =
        new EngineRequest("GET", "/v2/models/" + request.model(), Map.of(), new byte[0]);
    long deadlineNanos = parts.runtime().nanos() + parts.defaultTimeoutNanos();
    call.set(
        parts.serving().stream(
            new InboundStream(
                message, request, deadlineNanos, parts.threads().loops().timers(), null),
            answer));
    return answer
        .body
        .whenComplete((body, failure) -> hold.release())
        .thenApply(
            body -> {
              try {
                ModelMetadataResponse.Builder model =
                    OpenInferenceJson.metadata(body).setName(request.model());
                if (model.getVersionsCount() == 0) {
                  model.addVersions(Long.toString(EngineResidency.VERSION));
                }
                return model.build();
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
