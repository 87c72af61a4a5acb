// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.store.Datatype;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** Reads the elements of a checked tensor of any numeric datatype. */
public final class TensorNumbers {
  private final Datatype datatype;
  private final ByteBuffer data;

  /** Wraps the raw contents. Throws {@link IllegalArgumentException} for byte strings. */
  public TensorNumbers(Datatype datatype, ByteBuffer data) {
    if (datatype == Datatype.BYTES) {
      throw new IllegalArgumentException("byte strings are not numbers");
    }
    this.datatype = datatype;
    this.data = data.slice().order(ByteOrder.LITTLE_ENDIAN);
  }

  public static TensorNumbers of(Tensor tensor) {
    return new TensorNumbers(tensor.datatype(), tensor.data());
  }

  public int count() {
    return data.limit() / datatype.elementBytes();
  }

  public boolean areFloats() {
    return switch (datatype) {
      case FP16, BF16, FP32, FP64 -> true;
      default -> false;
    };
  }

  /** Fails with {@code MODEL_FAILED} if one of so many rows of FP32 or FP64 is not finite. */
  public void requireFinite(long rows) throws InferenceException {
    int count = count();
    for (int i = 0; i < count; i++) {
      double value =
          datatype == Datatype.FP32
              ? data.getFloat(i * Float.BYTES)
              : data.getDouble(i * Double.BYTES);
      if (!Double.isFinite(value)) {
        throw InferenceException.notANumber(i / (count / rows), value);
      }
    }
  }

  /** Returns an element in a type that holds it exactly. A BOOL is 0 or 1. */
  public Number get(int index) {
    int at = index * datatype.elementBytes();
    return switch (datatype) {
      case BOOL, UINT8, BYTES -> Byte.toUnsignedLong(data.get(at));
      case UINT16 -> Short.toUnsignedLong(data.getShort(at));
      case UINT32 -> Integer.toUnsignedLong(data.getInt(at));
      case UINT64 -> new BigInteger(Long.toUnsignedString(data.getLong(at)));
      case INT8 -> (long) data.get(at);
      case INT16 -> (long) data.getShort(at);
      case INT32 -> (long) data.getInt(at);
      case INT64 -> data.getLong(at);
      case FP16 -> SmallFloat.FP16.decode(data.getShort(at));
      case BF16 -> SmallFloat.BF16.decode(data.getShort(at));
      case FP32 -> data.getFloat(at);
      case FP64 -> data.getDouble(at);
    };
  }
}
