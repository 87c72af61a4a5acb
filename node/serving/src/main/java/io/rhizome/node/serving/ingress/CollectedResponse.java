// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.ApiErrors;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.api.VersionSuffix;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/** Collects an engine's whole response in accounted memory. An error status fails the result. */
final class CollectedResponse implements ResponseListener {
  /** The call to read from. */
  final StreamHandle call;

  /** The body; fails with a {@link RefusedException}. */
  final CompletableFuture<byte[]> body = new CompletableFuture<>();

  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final InFlightBytes.Hold hold;
  private final int maxBytes;
  private final LongSupplier clock;
  private Map<String, String> headers = Map.of();
  private int status;
  private long headNanos;

  /** Creates the collector. It reads from {@code call} as long as {@code hold} can grow. */
  CollectedResponse(InFlightBytes.Hold hold, int maxBytes, StreamHandle call, LongSupplier clock) {
    this.clock = clock;
    this.call = call;
    this.hold = hold;
    this.maxBytes = maxBytes;
    call.request(4);
  }

  /** The memory of the body and of what is made from it. */
  InFlightBytes.Hold hold() {
    return hold;
  }

  /** Sends the response that is made from the body, or its failure, and releases the memory. */
  void respondWith(CompletableFuture<ModelInferResponse> response, ResponseListener listener) {
    var _ =
        response.whenComplete((made, failure) -> {
          hold.release();
          if (failure == null) {
            listener.onResponse(Response.of(made, timing()));
          } else {
            listener.onFailed(ApiErrors.of(failure));
          }
        });
  }

  /** An engine that streams computes most of its answer after the head. */
  private RequestTiming timing() {
    return RequestTiming.in(headers).plus(RequestTiming.ofModel(clock.getAsLong() - headNanos));
  }

  boolean isError() {
    return status >= 400;
  }

  Optional<String> header(String name) {
    return Optional.ofNullable(headers.get(name));
  }

  /** Completes a response with its model and nodes. A version that a server has named stands. */
  ModelInferResponse label(ModelInferResponse.Builder response, Target target) {
    InferenceCodec.withOrigin(response, header(SERVED_BY).orElse(""), header(PATH).orElse(""))
        .setModelName(target.model());
    if (response.getModelVersion().isEmpty()) {
      response.setModelVersion(VersionSuffix.text(target.version()));
    }
    return AnsweringModel.of(headers).writeTo(response).build();
  }

  @Override
  public void onHead(int engineStatus, Map<String, String> engineHeaders) {
    status = engineStatus;
    headers = engineHeaders;
    headNanos = clock.getAsLong();
  }

  @Override
  public void onChunk(byte[] chunk) {
    if (body.isDone()) {
      return;
    }
    if (chunk.length > maxBytes - bytes.size()) {
      onFailed(
          new ServingError(
              ErrorCode.TOO_LARGE,
              "the response has more than " + maxBytes + " bytes (request.maxBytes)"));
    } else if (hold.grow(chunk.length)) {
      bytes.writeBytes(chunk);
      call.request(1);
    } else {
      onFailed(ServingError.memoryFull(hold));
    }
  }

  @Override
  public void onCompleted() {
    if (isError()) {
      onFailed(
          new ServingError(
              status < 500 ? ErrorCode.INVALID : ErrorCode.MODEL_FAILED,
              "the engine answered %d: %s"
                  .formatted(status, bytes.toString(StandardCharsets.UTF_8))));
    } else {
      body.complete(bytes.toByteArray());
    }
  }

  @Override
  public void onFailed(ServingError error) {
    body.completeExceptionally(new RefusedException(error));
    call.cancel();
  }
}
