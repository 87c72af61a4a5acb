// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.tensors;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.inference.InferTensorContents;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferInputTensor;
import io.rhizome.store.Datatype;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A {@code ModelInferRequest} that was parsed within bounds. Two bytes of protobuf can make an
 * object of a hundred, so the description (everything but the tensors' data) is limited, and typed
 * contents stay encoded until their size is known.
 */
public final class InferMessage {

  /** Leaves room for thousands of tensors with their names, shapes and parameters. */
  private static final int MAX_DESCRIPTION_BYTES = 256 << 10;

  private static final int INPUT_TAG = tag(ModelInferRequest.INPUTS_FIELD_NUMBER);
  private static final int RAW_TAG = tag(ModelInferRequest.RAW_INPUT_CONTENTS_FIELD_NUMBER);
  private static final int CONTENTS_TAG = tag(InferInputTensor.CONTENTS_FIELD_NUMBER);

  private final ModelInferRequest request;

  /** The contents of each input; empty if the request has raw contents. */
  private final List<TypedContents> typed = new ArrayList<>();

  private InferMessage(ModelInferRequest request, List<ByteString> contents)
      throws MalformedException {
    this.request = request;
    int raw = request.getRawInputContentsCount();
    if (raw != 0 && raw != request.getInputsCount()) {
      throw new MalformedException(
          "raw_input_contents: %d entries for %d inputs; give one for each, or none"
              .formatted(raw, request.getInputsCount()));
    }
    for (int i = 0; i < request.getInputsCount(); i++) {
      InferInputTensor input = request.getInputs(i);
      if (raw == 0) {
        typed.add(new TypedContents(input.getName(), datatype(input), contents.get(i)));
      } else if (input.hasContents()) {
        throw new MalformedException(
            "input '" + input.getName() + "': contents and raw_input_contents exclude each other");
      }
    }
  }

  private static int tag(int field) {
    return field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  }

  /**
   * Returns whether a message has more than {@link ParserThreads#SMALL_BYTES} besides its raw
   * contents, which need no parsing. The check itself reads no more than that.
   */
  public static boolean isLarge(byte[] message) {
    if (message.length <= ParserThreads.SMALL_BYTES) {
      return false;
    }
    CodedInputStream in = CodedInputStream.newInstance(message);
    int rawBytes = 0;
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        if (tag == RAW_TAG) {
          int length = in.readRawVarint32();
          in.skipRawBytes(length);
          rawBytes += length;
        } else if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_START_GROUP
            || !in.skipField(tag)) {
          return true;
        }
        if (in.getTotalBytesRead() - rawBytes > ParserThreads.SMALL_BYTES) {
          return true;
        }
      }
      return false;
    } catch (IOException malformed) {
      return true;
    }
  }

  /** Parses a message without copying its tensors; nobody may write to it afterwards. */
  public static InferMessage parse(byte[] message) throws MalformedException {
    try {
      if (isLarge(message)) {
        return new Splitter().split(UnsafeByteOperations.unsafeWrap(message));
      }
      ModelInferRequest request = RawMessages.inferRequest(message);
      List<ByteString> contents = new ArrayList<>(request.getInputsCount());
      for (InferInputTensor input : request.getInputsList()) {
        contents.add(input.hasContents() ? input.getContents().toByteString() : ByteString.EMPTY);
      }
      return new InferMessage(request, contents);
    } catch (IOException e) {
      throw malformed(e);
    }
  }

  /** Returns the memory that {@link #toRaw} allocates. */
  public long convertedBytes() throws MalformedException {
    long bytes = 0;
    try {
      for (TypedContents contents : typed) {
        bytes += contents.rawBytes();
      }
    } catch (IOException e) {
      throw malformed(e);
    }
    return bytes;
  }

  /**
   * Returns the request with raw contents for all inputs.
   *
   * @param maxBytes the limit of {@link #convertedBytes}
   */
  public ModelInferRequest toRaw(int maxBytes) throws MalformedException {
    if (typed.isEmpty()) {
      return request;
    }
    long bytes = convertedBytes();
    if (bytes > maxBytes) {
      throw new MalformedException(
          "the inputs' contents take %d bytes as tensors, more than %d; send smaller requests"
              .formatted(bytes, maxBytes));
    }
    ModelInferRequest.Builder raw = request.toBuilder().clearInputs();
    try {
      for (int i = 0; i < typed.size(); i++) {
        raw.addInputs(request.getInputs(i).toBuilder().clearContents())
            .addRawInputContents(typed.get(i).toRaw());
      }
    } catch (IOException e) {
      throw malformed(e);
    }
    return raw.build();
  }

  static Datatype datatype(InferInputTensor input) throws MalformedException {
    try {
      return Datatype.valueOf(input.getDatatype());
    } catch (IllegalArgumentException e) {
      throw new MalformedException(
          "input '%s': unknown datatype '%s'; known: %s"
              .formatted(input.getName(), input.getDatatype(), List.of(Datatype.values())),
          e);
    }
  }

  private static MalformedException malformed(IOException cause) {
    return new MalformedException("ModelInferRequest: " + cause.getMessage(), cause);
  }

  /** Separates the tensors' data from a message's description, and counts the description. */
  private static final class Splitter {
    private int descriptionBytes;

    InferMessage split(ByteString message) throws IOException, MalformedException {
      List<ByteString> inputs = new ArrayList<>();
      List<ByteString> raw = new ArrayList<>();
      ModelInferRequest.Builder request =
          ModelInferRequest.newBuilder()
              .mergeFrom(extract(message, Map.of(INPUT_TAG, inputs, RAW_TAG, raw)))
              .addAllRawInputContents(raw);
      List<ByteString> contents = new ArrayList<>();
      for (ByteString encoded : inputs) {
        List<ByteString> pieces = new ArrayList<>();
        InferInputTensor.Builder input =
            InferInputTensor.newBuilder().mergeFrom(extract(encoded, Map.of(CONTENTS_TAG, pieces)));
        if (!pieces.isEmpty()) {
          input.setContents(InferTensorContents.getDefaultInstance());
        }
        request.addInputs(input);
        // In protobuf, the occurrences of a message field merge as their concatenation does.
        contents.add(ByteString.copyFrom(pieces));
      }
      return new InferMessage(request.build(), contents);
    }

    /** Moves the values of some fields to lists, by their tags, and returns the other fields. */
    private ByteString extract(ByteString message, Map<Integer, List<ByteString>> valuesByTag)
        throws IOException, MalformedException {
      ByteString.Output others = ByteString.newOutput();
      CodedInputStream in = message.newCodedInput();
      in.enableAliasing(true);
      while (!in.isAtEnd()) {
        int start = in.getTotalBytesRead();
        int tag = in.readTag();
        List<ByteString> values = valuesByTag.get(tag);
        if (values != null) {
          ByteString value = in.readBytes();
          count(in.getTotalBytesRead() - start - value.size());
          values.add(value);
        } else if (in.skipField(tag)) {
          count(in.getTotalBytesRead() - start);
          message.substring(start, in.getTotalBytesRead()).writeTo(others);
        } else {
          throw new IOException("stray end-group tag");
        }
      }
      return others.toByteString();
    }

    private void count(int bytes) throws MalformedException {
      descriptionBytes += bytes;
      if (descriptionBytes > MAX_DESCRIPTION_BYTES) {
        throw new MalformedException(
            "the request has more than %d bytes of names, shapes and parameters; send large values as the data of inputs"
                .formatted(MAX_DESCRIPTION_BYTES));
      }
    }
  }
}
