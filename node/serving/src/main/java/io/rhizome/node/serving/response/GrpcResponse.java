// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.memory.CallMemory;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.protocol.RequestTiming;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/** Ends a raw gRPC call with a response or an error. The response must fit the memory budget. */
public final class GrpcResponse implements ResponseListener.Unary {
  private final ServerCall<byte[], InputStream> call;
  private final Trailers trailers;
  private final InFlightBytes.Hold memory = CallMemory.hold();

  /** Builds the trailers of a call, from the error of a failure or the timing of a success. */
  public interface Trailers {
    Metadata of(@Nullable ServingError error, @Nullable RequestTiming timing);
  }

  /**
   * Creates the reply to the call that this thread serves. Releases the request's memory, which the
   * request's new owner must account for.
   */
  public GrpcResponse(ServerCall<byte[], InputStream> call, Trailers trailers) {
    this.call = call;
    this.trailers = trailers;
    memory.release();
  }

  @Override
  public void onResponse(Response response) {
    try (response) {
      int bytes = response.size();
      if (!memory.grow(bytes)) {
        onFailed(ServingError.memoryFull(memory));
        return;
      }
      call.sendHeaders(new Metadata());
      call.sendMessage(response.body());
      memory.awaitClient(bytes);
    }
    call.close(Status.OK, trailers.of(null, response.timing()));
  }

  @Override
  public void onFailed(ServingError error) {
    call.close(
        Status.fromCode(error.code().grpc()).withDescription(error.message()),
        trailers.of(error, null));
  }
}
