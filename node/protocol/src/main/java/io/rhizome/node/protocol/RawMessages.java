// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Detachable;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.rhizome.mesh.v1.FetchChunkResponse;
import io.rhizome.mesh.v1.ForwardServiceGrpc;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelStreamInferResponse;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;

/**
 * Descriptors of the inference methods that leave messages encoded. A request is a byte array, kept
 * for retries. A large response stays in the transport's buffers.
 */
public final class RawMessages {
  /** {@code inference.GRPCInferenceService/ModelInfer}, as clients call it. */
  public static final MethodDescriptor<byte[], InputStream> MODEL_INFER =
      raw(GRPCInferenceServiceGrpc.getModelInferMethod());

  /** {@code inference.GRPCInferenceService/ModelStreamInfer}, as clients call it. */
  public static final MethodDescriptor<byte[], InputStream> MODEL_STREAM_INFER =
      raw(GRPCInferenceServiceGrpc.getModelStreamInferMethod());

  /** {@code rhizome.mesh.v1.ForwardService/Infer}, as nodes call it. */
  public static final MethodDescriptor<byte[], InputStream> FORWARD_INFER =
      raw(ForwardServiceGrpc.getInferMethod());

  /** The size of the buffer that gRPC allocates to send a stream that is not {@link Drainable}. */
  private static final int COPY_BUFFER_BYTES = 8 << 10;

  private RawMessages() {}

  private static MethodDescriptor<byte[], InputStream> raw(MethodDescriptor<?, ?> typed) {
    return typed.toBuilder(new BytesMarshaller(), new StreamMarshaller()).build();
  }

  /** Encoded bytes as a message stream that gRPC can copy in one call. */
  public static InputStream stream(byte[] message) {
    return new BytesStream(message);
  }

  /** An encoded {@code ModelStreamInferResponse} with this encoded {@code ModelInferResponse}. */
  public static byte[] streamInferResponse(byte[] response) throws IOException {
    int field = ModelStreamInferResponse.INFER_RESPONSE_FIELD_NUMBER;
    byte[] message = new byte[CodedOutputStream.computeByteArraySize(field, response)];
    CodedOutputStream.newInstance(message).writeByteArray(field, response);
    return message;
  }

  /** Reads the rest of a stream, with a single allocation if its length is known. */
  public static byte[] bytes(InputStream stream) throws IOException {
    if (!(stream instanceof KnownLength)) {
      return stream.readAllBytes();
    }
    int length = stream.available();
    byte[] message = new byte[length];
    int read = stream.readNBytes(message, 0, length);
    if (read != length) {
      throw new IOException("expected " + length + " bytes, got " + read);
    }
    return message;
  }

  /**
   * Parses a request without copying its raw tensors, so {@code message} must not be modified
   * afterwards. Throws {@link IOException} if it is malformed.
   */
  public static ModelInferRequest inferRequest(byte[] message) throws IOException {
    return ModelInferRequest.parseFrom(aliasing(message));
  }

  /** Parses a response, with the same contract as {@link #inferRequest}. */
  public static ModelInferResponse inferResponse(byte[] message) throws IOException {
    return ModelInferResponse.parseFrom(aliasing(message));
  }

  /** Parses a range of a model's file, with the same contract as {@link #inferRequest}. */
  public static FetchChunkResponse chunkResponse(byte[] message) throws IOException {
    return FetchChunkResponse.parseFrom(aliasing(message));
  }

  private static CodedInputStream aliasing(byte[] message) {
    CodedInputStream in = UnsafeByteOperations.unsafeWrap(message).newCodedInput();
    in.enableAliasing(true);
    return in;
  }

  private static final class BytesMarshaller implements Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] value) {
      return new BytesStream(value);
    }

    @Override
    public byte[] parse(InputStream stream) {
      try (stream) {
        return bytes(stream);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static final class StreamMarshaller implements Marshaller<InputStream> {
    @Override
    public InputStream stream(InputStream value) {
      return value;
    }

    @Override
    public InputStream parse(InputStream stream) {
      try {
        if (stream instanceof KnownLength && stream.available() <= COPY_BUFFER_BYTES) {
          return new BytesStream(bytes(stream));
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return stream instanceof Detachable detachable ? detachable.detach() : stream;
    }
  }

  /**
   * Omits {@link KnownLength}, which gRPC infers from the superclass. Checks against two interfaces
   * would make threads contend (JDK-8180450).
   */
  private static final class BytesStream extends ByteArrayInputStream implements Drainable {
    BytesStream(byte[] message) {
      super(message);
    }

    @Override
    public int drainTo(OutputStream target) throws IOException {
      int length = available();
      target.write(buf, pos, length);
      pos += length;
      return length;
    }
  }
}
