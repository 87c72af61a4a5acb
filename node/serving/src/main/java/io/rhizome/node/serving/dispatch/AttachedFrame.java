// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.image.YuvImage;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.serving.dispatch.tensors.InferenceCodec;
import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * A camera's frame that accompanies its request within this node. The request's message describes
 * the one input, and lacks its content. A model here reads the pixels. For anything else, the frame
 * becomes a JPEG in the message.
 *
 * @param camera the name of the pipeline that reads the camera; empty for a box of a frame
 * @param encoder runs the encoding, which takes too long for an event loop
 * @param maxBytes the size limit of a request
 */
public record AttachedFrame(YuvImage image, String camera, Executor encoder, int maxBytes) {
  /** The JPEG of a real scene has about one byte for this many pixels. */
  private static final int PIXELS_PER_JPEG_BYTE = 8;

  /** The reason why a frame cannot become part of a message. */
  public static final class EncodingException extends Exception {
    private static final long serialVersionUID = 1L;

    private final ErrorCode code;

    private EncodingException(ErrorCode code, String message) {
      super(message);
      this.code = code;
    }
  }

  /** Returns the error for a failure of {@link #embedIn}. */
  public static ServingError errorOf(Throwable failure) {
    return new ServingError(
        failure instanceof EncodingException known ? known.code : ErrorCode.INTERNAL,
        String.valueOf(failure.getMessage()));
  }

  /** Estimates the bytes that the frame takes on a link. */
  public int linkBytes() {
    return image.width() * image.height() / PIXELS_PER_JPEG_BYTE;
  }

  /** Returns the request with the frame's own memory as its input. */
  InferenceCodec.Decoded decode(byte[] message) throws MalformedException {
    InferenceCodec.Decoded request = InferenceCodec.decode(withContent(message, ByteString.EMPTY));
    Tensor input = request.inputs().get(0);
    Tensor pixels = new Tensor(input.name(), Datatype.BYTES, input.shape(), image.asElement());
    return new InferenceCodec.Decoded(
        request.id(), List.of(pixels), request.outputs(), request.classes(), 0, request.prompt());
  }

  /** Returns the message with the frame as a JPEG. Does not block. */
  public CompletableFuture<byte[]> embedIn(byte[] message) {
    CompletableFuture<byte[]> whole = new CompletableFuture<>();
    try {
      encoder.execute(() -> {
        try {
          whole.complete(withJpeg(message));
        } catch (EncodingException | RuntimeException e) {
          whole.completeExceptionally(e);
        }
      });
    } catch (RejectedExecutionException e) {
      whole.completeExceptionally(
          new EncodingException(ErrorCode.OVERLOADED, "no thread is free to encode the frame"));
    }
    return whole;
  }

  private byte[] withJpeg(byte[] message) throws EncodingException {
    ByteString jpeg = UnsafeByteOperations.unsafeWrap(image.jpeg());
    ByteBuffer length = ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    byte[] whole =
        withContent(message, ByteString.copyFrom(length.putInt(jpeg.size()).flip()).concat(jpeg));
    if (whole.length > maxBytes) {
      throw new EncodingException(
          ErrorCode.TOO_LARGE,
          "the frame has %d bytes as a JPEG, more than the %d of request.maxBytes; lower source.width"
              .formatted(jpeg.size(), maxBytes));
    }
    return whole;
  }

  /** In protobuf, two messages merge if they are concatenated. */
  private static byte[] withContent(byte[] message, ByteString content) {
    ByteString field =
        ModelInferRequest.newBuilder().addRawInputContents(content).build().toByteString();
    return UnsafeByteOperations.unsafeWrap(message).concat(field).toByteArray();
  }
}
