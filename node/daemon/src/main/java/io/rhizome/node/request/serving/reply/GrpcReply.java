// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.serving.reply;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.rhizome.node.base.memory.CallMemory;
import io.rhizome.node.base.memory.InFlightBytes;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Ends a raw gRPC call with a response or an error. The response must fit the memory budget. */
public final class GrpcReply implements Reply {
  private final ServerCall<byte[], InputStream> call;
  private final Function<@Nullable ServingError, Metadata> trailers;
  private final InFlightBytes.Hold memory = CallMemory.hold();

  /**
   * Creates the reply to the call that this thread serves. Releases the request's memory, which the
   * request's new owner must account for.
   *
   * @param trailers builds the trailers from the error, which is null on success
   */
  public GrpcReply(
      ServerCall<byte[], InputStream> call, Function<@Nullable ServingError, Metadata> trailers) {
    this.call = call;
    this.trailers = trailers;
    memory.release();
  }

  @Override
  public void answer(InputStream response) {
    try (response) {
      int bytes = response.available();
      if (!memory.grow(bytes)) {
        fail(ServingError.memoryFull(memory));
        return;
      }
      call.sendHeaders(new Metadata());
      call.sendMessage(response);
      memory.awaitClient(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    call.close(Status.OK, trailers.apply(null));
  }

  @Override
  public void fail(ServingError error) {
    call.close(
        Status.fromCode(error.code().grpc()).withDescription(error.message()),
        trailers.apply(error));
  }
}
