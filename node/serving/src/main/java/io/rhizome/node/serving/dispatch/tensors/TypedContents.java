// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.tensors;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.NestedFields;
import io.rhizome.node.protocol.inference.InferTensorContents;
import io.rhizome.store.Datatype;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * Converts the typed contents of one input ({@code fp32_contents} and so on) to the raw
 * little-endian form. The protocol defines the field for each datatype, and has none for 16-bit
 * floats.
 *
 * <p>The conversion reads the encoded message. Protobuf's own parser would build lists that take up
 * to twenty times the message's size, before any limit could apply.
 */
final class TypedContents {
  private final String input;
  private final Datatype datatype;
  private final ByteString encoded;

  /** Creates the conversion of an encoded {@code InferTensorContents}. */
  TypedContents(String input, Datatype datatype, ByteString encoded) {
    this.input = input;
    this.datatype = datatype;
    this.encoded = encoded;
  }

  /** Returns the size of the raw form, without allocating it. */
  long rawBytes() throws IOException, MalformedException {
    return convert(null);
  }

  /** Returns the raw form. The caller has checked {@link #rawBytes} against its limit. */
  ByteString toRaw() throws IOException, MalformedException {
    ByteBuffer raw = ByteBuffer.allocate(Math.toIntExact(rawBytes()));
    convert(raw.order(ByteOrder.LITTLE_ENDIAN));
    return UnsafeByteOperations.unsafeWrap(raw.array());
  }

  /** Reads all elements, writes them to {@code raw} if it is given, and returns their size. */
  private long convert(@Nullable ByteBuffer raw) throws IOException, MalformedException {
    int field = field();
    CodedInputStream in = encoded.newCodedInput();
    in.enableAliasing(true);
    long bytes = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      boolean wanted = WireFormat.getTagFieldNumber(tag) == field;
      if (wanted && WireFormat.getTagWireType(tag) == wireType()) {
        bytes += convertElement(in, raw);
      } else if (wanted && WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
        int outerLimit = NestedFields.enter(in);
        while (in.getBytesUntilLimit() > 0) {
          bytes += convertElement(in, raw);
        }
        in.popLimit(outerLimit);
      } else if (!in.skipField(tag)) {
        throw new IOException("stray end-group tag");
      }
    }
    return bytes;
  }

  private int field() throws MalformedException {
    return switch (datatype) {
      case BOOL -> InferTensorContents.BOOL_CONTENTS_FIELD_NUMBER;
      case INT8, INT16, INT32 -> InferTensorContents.INT_CONTENTS_FIELD_NUMBER;
      case UINT8, UINT16, UINT32 -> InferTensorContents.UINT_CONTENTS_FIELD_NUMBER;
      case INT64 -> InferTensorContents.INT64_CONTENTS_FIELD_NUMBER;
      case UINT64 -> InferTensorContents.UINT64_CONTENTS_FIELD_NUMBER;
      case FP32 -> InferTensorContents.FP32_CONTENTS_FIELD_NUMBER;
      case FP64 -> InferTensorContents.FP64_CONTENTS_FIELD_NUMBER;
      case BYTES -> InferTensorContents.BYTES_CONTENTS_FIELD_NUMBER;
      case FP16, BF16 ->
          throw new MalformedException(
              "input '%s': %s has no typed contents; use raw_input_contents"
                  .formatted(input, datatype));
    };
  }

  /** The encoding of one element. */
  private int wireType() {
    return switch (datatype) {
      case FP32 -> WireFormat.WIRETYPE_FIXED32;
      case FP64 -> WireFormat.WIRETYPE_FIXED64;
      case BYTES -> WireFormat.WIRETYPE_LENGTH_DELIMITED;
      default -> WireFormat.WIRETYPE_VARINT;
    };
  }

  private long convertElement(CodedInputStream in, @Nullable ByteBuffer raw)
      throws IOException, MalformedException {
    if (datatype == Datatype.BYTES) {
      ByteString element = in.readBytes();
      if (raw != null) {
        element.copyTo(raw.putInt(element.size()));
      }
      return Integer.BYTES + (long) element.size();
    }
    long bits =
        switch (datatype) {
          case FP32 -> in.readRawLittleEndian32();
          case FP64 -> in.readRawLittleEndian64();
          case BOOL -> in.readBool() ? 1 : 0;
          case INT8 -> within(in.readInt32(), Byte.MIN_VALUE, Byte.MAX_VALUE);
          case INT16 -> within(in.readInt32(), Short.MIN_VALUE, Short.MAX_VALUE);
          case UINT8 -> within(in.readUInt32(), 0, 0xff);
          case UINT16 -> within(in.readUInt32(), 0, 0xffff);
          default -> in.readRawVarint64();
        };
    if (raw != null) {
      switch (datatype.elementBytes()) {
        case Byte.BYTES -> raw.put((byte) bits);
        case Short.BYTES -> raw.putShort((short) bits);
        case Integer.BYTES -> raw.putInt((int) bits);
        default -> raw.putLong(bits);
      }
    }
    return datatype.elementBytes();
  }

  private int within(int value, int min, int max) throws MalformedException {
    if (value < min || value > max) {
      throw new MalformedException(
          "input '%s': %d does not fit %s".formatted(input, value, datatype));
    }
    return value;
  }
}
