// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

import com.google.common.io.Closeables;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;

/**
 * A whole response. Its receiver reads it once, or closes it.
 *
 * <p>The body is made only as it is read. Tensors from this node's executor are not encoded unless
 * they leave as protobuf, and those from a peer stay in the transport's buffers.
 *
 * @param body an encoded {@code ModelInferResponse}, unless the headers give a content type
 * @param headers by their names in lower case; empty for tensors
 */
public record Response(InputStream body, Map<String, String> headers, RequestTiming timing)
    implements Closeable {
  private static final int PIECE_BYTES = 64 << 10;

  private static final Marshaller<ModelInferResponse> TENSORS =
      ProtoUtils.marshaller(ModelInferResponse.getDefaultInstance());

  /** Creates the response with an encoded {@code ModelInferResponse}. */
  public Response(InputStream body, RequestTiming timing) {
    this(body, Map.of(), timing);
  }

  public static Response of(ModelInferResponse tensors, RequestTiming timing) {
    return new Response(TENSORS.stream(tensors), timing);
  }

  public static Response of(byte[] encoded, RequestTiming timing) {
    return new Response(RawMessages.stream(encoded), timing);
  }

  /** Returns the error for a response that cannot be read. */
  public static ServingError unreadable(Exception cause) {
    return new ServingError(ErrorCode.MODEL_FAILED, "the model's answer: " + cause.getMessage());
  }

  public Response with(RequestTiming other) {
    return new Response(body, headers, other);
  }

  /** Returns the memory that the unread body takes. */
  public int size() {
    try {
      return body.available();
    } catch (IOException e) {
      throw new UncheckedIOException("the body is in memory", e);
    }
  }

  /** Reads and closes the body. */
  public byte[] bytes() throws IOException {
    try (body) {
      return RawMessages.bytes(body);
    }
  }

  /** Parses and closes the body. The tensors of this node's own executor are not copied. */
  public ModelInferResponse tensors() throws IOException {
    try (body) {
      return TENSORS.parse(body);
    } catch (StatusRuntimeException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Reads the next piece of the body; it is empty at the end. */
  public byte[] nextPiece() throws IOException {
    return body.readNBytes(PIECE_BYTES);
  }

  /** Frees the transport's buffers. Idempotent. */
  @Override
  public void close() {
    Closeables.closeQuietly(body);
  }
}
