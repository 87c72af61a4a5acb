// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.transfer;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.rhizome.mesh.v1.FetchChunkResponse;
import io.rhizome.mesh.v1.ModelServiceGrpc;
import io.rhizome.node.protocol.RawMessages;
import java.io.IOException;
import java.io.InputStream;

/** Parses a range with one copy of its bytes. The generated marshaller makes two. */
final class RangeMarshaller implements MethodDescriptor.Marshaller<FetchChunkResponse> {
  @Override
  public InputStream stream(FetchChunkResponse response) {
    return ModelServiceGrpc.getFetchChunkMethod().streamResponse(response);
  }

  @Override
  public FetchChunkResponse parse(InputStream stream) {
    try {
      return RawMessages.chunkResponse(RawMessages.bytes(stream));
    } catch (IOException e) {
      throw Status.INTERNAL
          .withDescription("the response is not a valid range")
          .withCause(e)
          .asRuntimeException();
    }
  }
}
