// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.forward;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.rhizome.mesh.v1.EngineError;
import io.rhizome.mesh.v1.HttpHead;
import io.rhizome.mesh.v1.StreamResponse;
import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.serving.response.ResponseListener;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Streams a response to the peer that forwarded the request.
 *
 * @param trailers builds the trailers from the error, which is null on success
 */
record GrpcStreamResponse(
    ServerCall<?, StreamResponse> call, Function<@Nullable ServingError, Metadata> trailers)
    implements ResponseListener {

  @Override
  public void onHead(int status, Map<String, String> headers) {
    call.sendHeaders(new Metadata());
    call.sendMessage(StreamResponse.newBuilder().setHead(head(status, headers)).build());
  }

  private static HttpHead head(int status, Map<String, String> headers) {
    return HttpHead.newBuilder().setStatus(status).putAllHeaders(headers).build();
  }

  @Override
  public void onChunk(byte[] bytes) {
    call.sendMessage(
        StreamResponse.newBuilder().setChunk(UnsafeByteOperations.unsafeWrap(bytes)).build());
  }

  @Override
  public void onCompleted() {
    call.close(Status.OK, trailers.apply(null));
  }

  @Override
  public void onFailed(ServingError error) {
    ErrorResponse response = error.response();
    if (response != null) {
      EngineError.Builder message =
          EngineError.newBuilder()
              .setHead(head(response.status(), response.headers()))
              .setBody(UnsafeByteOperations.unsafeWrap(response.body()));
      call.sendHeaders(new Metadata());
      call.sendMessage(StreamResponse.newBuilder().setError(message).build());
    }
    call.close(
        Status.fromCode(error.code().grpc()).withDescription(error.message()),
        trailers.apply(error));
  }
}
