// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.api.json.AttachedModel;
import io.rhizome.node.serving.api.json.OpenInferenceJson;
import io.rhizome.node.serving.dispatch.InboundRequest;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.Request;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Calls attached servers of the Open Inference Protocol. Converts JSON off the event loops. */
final class OpenInferenceRequests {
  private static final int MAX_METADATA_BYTES = 256 << 10;

  /**
   * A camera's frames would each ask for the model again. A changed model is noticed after this
   * time.
   */
  private static final long KNOWN_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final int MAX_KNOWN = 64;

  private final Ingress.Dependencies parts;
  private final Map<String, Known> known = new ConcurrentHashMap<>();

  private record Known(AttachedModel model, long askedNanos) {}

  OpenInferenceRequests(Ingress.Dependencies parts) {
    this.parts = parts;
  }

  /**
   * Converts an encoded {@code ModelInferRequest} for a version of the server, or 0 for its
   * default.
   *
   * @param model null unless the request has files
   */
  EngineRequest request(Target target, long version, byte[] given, @Nullable AttachedModel model)
      throws MalformedException, RefusedException {
    InFlightBytes.Hold hold = parts.serving().inFlightBytes().hold();
    try {
      // Base64 is a third longer, and exists twice while the message is built.
      RefusedException.reserveOrThrow(hold, (model == null ? 1L : 4L) * given.length);
      byte[] message = model == null ? given : model.encodeFiles(given);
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
  CompletableFuture<ModelInferResponse> response(
      CollectedResponse answer, Target target, String id) {
    return answer.body.thenApplyAsync(
        body -> answer.label(parse(body, answer).setId(id), target), parts.threads().blocking());
  }

  private ModelInferResponse.Builder parse(byte[] body, CollectedResponse answer) {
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

  /** As {@link #describe}, with an answer that may be a few seconds old. */
  CompletableFuture<AttachedModel> describeRecently(Target target, Caller caller) {
    long nowNanos = parts.runtime().nanos();
    Known recent = known.get(target.model());
    if (recent != null && nowNanos - recent.askedNanos() < KNOWN_NANOS) {
      return CompletableFuture.completedFuture(recent.model());
    }
    return describe(target, caller)
        .thenApply(model -> {
          if (known.size() >= MAX_KNOWN) {
            known.clear();
          }
          known.put(target.model(), new Known(model, nowNanos));
          return model;
        });
  }

  /** Asks a server for the tensors of a model. */
  CompletableFuture<AttachedModel> describe(Target target, Caller caller) {
    Request request = new RequestHints(Priority.STANDARD, "").request(target, 0, caller);
    DeferredCall call = new DeferredCall();
    InFlightBytes.Hold hold = parts.serving().inFlightBytes().hold();
    CollectedResponse answer =
        new CollectedResponse(hold, MAX_METADATA_BYTES, call, parts.runtime()::nanos);
    EngineRequest message =
        new EngineRequest("GET", "/v2/models/" + request.model(), Map.of(), new byte[0]);
    long deadlineNanos = parts.runtime().nanos() + parts.defaultTimeoutNanos();
    call.set(
        parts
            .serving()
            .serve(
                new InboundRequest(
                    new InboundRequest.ForEngine(message),
                    request,
                    deadlineNanos,
                    parts.threads().loops().timers(),
                    null),
                answer));
    return answer
        .body
        .whenComplete((body, failure) -> hold.release())
        .thenApply(body -> {
          try {
            return AttachedModel.parse(request.model(), body);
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
