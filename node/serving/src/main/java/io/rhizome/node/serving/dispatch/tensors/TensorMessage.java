// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.tensors;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferInputTensor;
import org.jspecify.annotations.Nullable;

/**
 * A {@code ModelInferRequest} in the form in which it came: encoded from gRPC and from peers, or
 * parsed from any other protocol. A parsed one is encoded if it is forwarded, and an encoded one is
 * parsed if it runs here. Thread-safe.
 */
public final class TensorMessage {
  private final int size;
  private final int memoryBytes;

  /** Null once the message is encoded, so that it does not take its memory twice. */
  private @Nullable ModelInferRequest parsed;

  private byte[] encoded;

  private TensorMessage(@Nullable ModelInferRequest parsed, byte[] encoded, int memoryBytes) {
    this.parsed = parsed;
    this.encoded = encoded;
    this.size = parsed == null ? encoded.length : parsed.getSerializedSize();
    this.memoryBytes = memoryBytes;
  }

  /** Takes an encoded message. Nobody may write to it afterwards. */
  public static TensorMessage of(byte[] encoded) {
    return new TensorMessage(null, encoded, InferenceCodec.memoryBytes(encoded));
  }

  /**
   * Takes a parsed message. Two kinds are encoded at once: one that keeps much more memory than its
   * size, which encoding frees, and one that needs the checks of {@link InferMessage}.
   *
   * @param keptBytes the most memory that its tensors keep in use, such as the body they lie in
   */
  public static TensorMessage of(ModelInferRequest parsed, long keptBytes) {
    int size = parsed.getSerializedSize();
    return keptBytes <= size + size / 4L + ParserThreads.SMALL_BYTES && isPlain(parsed)
        ? new TensorMessage(parsed, new byte[0], Ints.saturatedCast(Math.max(size, keptBytes)))
        : of(parsed.toByteArray());
  }

  /** Returns whether a request has raw contents for each input, and little else. */
  private static boolean isPlain(ModelInferRequest request) {
    if (request.getRawInputContentsCount() != request.getInputsCount()) {
      return false;
    }
    int descriptionBytes = request.getSerializedSize();
    for (int i = 0; i < request.getInputsCount(); i++) {
      if (request.getInputs(i).hasContents()) {
        return false;
      }
      descriptionBytes -= request.getRawInputContents(i).size();
    }
    return descriptionBytes <= ParserThreads.SMALL_BYTES;
  }

  /** The length of the encoded message. */
  public int size() {
    return size;
  }

  /** The most memory that the message and its tensors take while the request waits. */
  public int memoryBytes() {
    return memoryBytes;
  }

  /** Returns the encoded message, which must not be modified. */
  public synchronized byte[] bytes() {
    if (parsed != null) {
      encoded = parsed.toByteArray();
      parsed = null;
    }
    return encoded;
  }

  /** Returns the request with raw contents for all inputs. */
  public ModelInferRequest parse() throws MalformedException {
    ModelInferRequest known = parsed();
    return known == null ? InferenceCodec.parse(bytes()) : known;
  }

  private synchronized @Nullable ModelInferRequest parsed() {
    return parsed;
  }

  public boolean hasInput(ByteString name) {
    ModelInferRequest known = parsed();
    if (known == null) {
      return RequestHead.hasInput(bytes(), name);
    }
    String wanted = name.toStringUtf8();
    for (InferInputTensor input : known.getInputsList()) {
      if (input.getName().equals(wanted)) {
        return true;
      }
    }
    return false;
  }

  /** Returns whether the request has texts or files. */
  public boolean hasBytesInput() {
    ModelInferRequest known = parsed();
    return known == null
        ? RequestHead.hasBytesInput(bytes())
        : known.getInputsList().stream().anyMatch(input -> input.getDatatype().equals("BYTES"));
  }

  /** Returns the largest first dimension of the inputs, at least 1. */
  public long countRows() {
    ModelInferRequest known = parsed();
    if (known == null) {
      return RequestHead.countRows(bytes());
    }
    long rows = 1;
    for (InferInputTensor input : known.getInputsList()) {
      rows = Math.max(rows, input.getShapeCount() == 0 ? 1 : Math.min(input.getShape(0), size));
    }
    return rows;
  }
}
