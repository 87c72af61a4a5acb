// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.util.regex.Pattern;

/**
 * The part of an encoded {@code ModelInferRequest} that routing needs.
 *
 * <p>Read from the message's top-level tags only: fields may come in any order, the last duplicate
 * wins (as for any protobuf parser), and everything else, tensors above all, is skipped by its
 * length.
 *
 * @param modelName {@code model_name}, empty if absent
 * @param modelVersion {@code model_version}, empty if absent
 * @param id {@code id}, empty if absent
 */
public record RequestHead(String modelName, String modelVersion, String id) {
  /** No model has a longer name; see {@code Manifest}. */
  public static final int MAX_NAME_CHARACTERS = 64;

  private static final Pattern WITH_VERSION =
      Pattern.compile(".{1," + MAX_NAME_CHARACTERS + "}:\\w{1,18}");

  private static final ByteString BYTES = ByteString.copyFromUtf8("BYTES");

  /** Reads the head of an encoded request; {@link MalformedException} if it is not protobuf. */
  public static RequestHead scan(byte[] message) throws MalformedException {
    CodedInputStream in = CodedInputStream.newInstance(message);
    String modelName = "";
    String modelVersion = "";
    String id = "";
    try {
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        boolean text = WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
        int field = text ? WireFormat.getTagFieldNumber(tag) : 0;
        switch (field) {
          case ModelInferRequest.MODEL_NAME_FIELD_NUMBER -> modelName = in.readStringRequireUtf8();
          case ModelInferRequest.MODEL_VERSION_FIELD_NUMBER ->
              modelVersion = in.readStringRequireUtf8();
          case ModelInferRequest.ID_FIELD_NUMBER -> id = in.readStringRequireUtf8();
          default -> {
            if (!in.skipField(tag)) {
              throw new MalformedException("ModelInferRequest: stray end-group tag");
            }
          }
        }
      }
    } catch (IOException e) {
      throw new MalformedException("ModelInferRequest: " + e.getMessage(), e);
    }
    if (modelName.length() > MAX_NAME_CHARACTERS && !WITH_VERSION.matcher(modelName).matches()) {
      throw new MalformedException(
          "model_name has "
              + modelName.length()
              + " characters; at most "
              + MAX_NAME_CHARACTERS
              + " are allowed");
    }
    return new RequestHead(modelName, modelVersion, id);
  }

  /**
   * The id in the first bytes of an encoded request; empty if there is none, or it does not come
   * before the tensors.
   */
  public static String idIn(byte[] start) {
    CodedInputStream in = CodedInputStream.newInstance(start);
    try {
      if (skipTo(in, ModelInferRequest.ID_FIELD_NUMBER)) {
        return in.readStringRequireUtf8();
      }
    } catch (IOException e) {
      // The bytes end within a field.
    }
    return "";
  }

  /** Returns whether a well-formed request has an input of that name. Skips all tensor data. */
  public static boolean hasInput(byte[] message, ByteString name) {
    return hasInputWith(message, ModelInferRequest.InferInputTensor.NAME_FIELD_NUMBER, name);
  }

  /** Returns whether a well-formed request has texts or files. Skips all tensor data. */
  public static boolean hasBytesInput(byte[] message) {
    return hasInputWith(message, ModelInferRequest.InferInputTensor.DATATYPE_FIELD_NUMBER, BYTES);
  }

  private static boolean hasInputWith(byte[] message, int field, ByteString value) {
    CodedInputStream in = CodedInputStream.newInstance(message);
    try {
      while (skipTo(in, ModelInferRequest.INPUTS_FIELD_NUMBER)) {
        int outerLimit = NestedFields.enter(in);
        boolean named = false;
        while (skipTo(in, field)) {
          named = readsAs(in, value);
        }
        if (named) {
          return true;
        }
        in.skipRawBytes(in.getBytesUntilLimit());
        in.popLimit(outerLimit);
      }
    } catch (IOException e) {
      // The node that parses the request reports the error.
    }
    return false;
  }

  /**
   * Returns the largest first dimension of a request's inputs, at least 1. Skips all tensor data.
   */
  public static long countRows(byte[] message) {
    CodedInputStream in = CodedInputStream.newInstance(message);
    long rows = 1;
    try {
      while (skipTo(in, ModelInferRequest.INPUTS_FIELD_NUMBER)) {
        // The start of a message may end within the elements, which follow the shape.
        int length = in.readRawVarint32();
        int outerLimit = in.pushLimit(Math.min(length, message.length - in.getTotalBytesRead()));
        if (skipTo(in, ModelInferRequest.InferInputTensor.SHAPE_FIELD_NUMBER)
            && in.readRawVarint32() > 0) {
          rows = Math.max(rows, in.readInt64());
        }
        in.skipRawBytes(in.getBytesUntilLimit());
        in.popLimit(outerLimit);
      }
    } catch (IOException e) {
      // The node that parses the request reports the error.
    }
    return Math.max(1, Math.min(rows, message.length));
  }

  /** Reads a string and compares it, without copying one of another length. */
  private static boolean readsAs(CodedInputStream in, ByteString expected) throws IOException {
    int length = in.readRawVarint32();
    if (length != expected.size()) {
      in.skipRawBytes(length);
      return false;
    }
    return ByteString.copyFrom(in.readRawBytes(length)).equals(expected);
  }

  /** Advances to the next length-delimited value of that field. Returns false if there is none. */
  private static boolean skipTo(CodedInputStream in, int field) throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) == field
          && WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        return true;
      }
      if (!in.skipField(tag)) {
        break;
      }
    }
    return false;
  }

  /**
   * The wanted version counter, 0 for the newest.
   *
   * @throws MalformedException if {@code model_version} is not a whole number from 1
   */
  public long version() throws MalformedException {
    return parseVersion(modelVersion);
  }

  /** Reads the protocol's textual version: empty is 0, for the newest. */
  public static long parseVersion(String text) throws MalformedException {
    if (text.isEmpty()) {
      return 0;
    }
    try {
      long version = Long.parseLong(text);
      if (version >= 1) {
        return version;
      }
    } catch (NumberFormatException e) {
      throw new MalformedException(notAVersion(text), e);
    }
    throw new MalformedException(notAVersion(text));
  }

  private static String notAVersion(String text) {
    String shown = text.length() > 40 ? text.substring(0, 40) + "..." : text;
    return "model_version must be a whole number from 1, or empty for the newest: '" + shown + "'";
  }
}
