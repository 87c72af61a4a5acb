// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.SmallFloat;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.Tensors;
import io.rhizome.store.TensorSpec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.function.DoubleSupplier;
import java.util.random.RandomGenerator;

/** The ranges of the random inputs in a {@link RowTrial}, from the narrowest to the widest. */
enum TrialValues {
  /** Zeros, which often stand for padding. */
  ZERO(0, 0),

  /** Scaled features. Integers are 0 or 1, which suits masks and any table of two entries. */
  UNIT(0, 1),
  DIGIT(1, 9),
  TWENTY(1, 20),
  HUNDRED(1, 100),
  NEGATIVE(-10, -1),

  /** Values that make a small leak visible, and still fit in 16 bits. */
  LARGE(10_000, 30_000),
  LARGE_SIGNED(-30_000, 30_000);

  private final double least;
  private final double most;

  TrialValues(double least, double most) {
    this.least = least;
    this.most = most;
  }

  /** Returns whether a model may refuse these values as indexes. */
  boolean isWide() {
    return compareTo(UNIT) > 0;
  }

  /** Returns the range to try if a model refuses this one. */
  TrialValues narrower() {
    return switch (this) {
      case LARGE_SIGNED, LARGE, NEGATIVE -> HUNDRED;
      case HUNDRED -> TWENTY;
      case TWENTY -> DIGIT;
      case DIGIT, UNIT, ZERO -> UNIT;
    };
  }

  /** Returns a tensor of random numbers in this range. Integers that are too large wrap around. */
  Tensor draw(TensorSpec spec, List<Long> shape, RandomGenerator random) {
    return fill(spec, shape, () -> least + (most - least) * random.nextDouble());
  }

  /** Returns a tensor of the supplied numbers. */
  static Tensor fill(TensorSpec spec, List<Long> shape, DoubleSupplier values) {
    Tensor tensor = Tensors.zeros(spec, shape);
    ByteBuffer data = tensor.data().duplicate().order(ByteOrder.LITTLE_ENDIAN);
    while (data.hasRemaining()) {
      double value = values.getAsDouble();
      long whole = Math.round(value);
      switch (spec.datatype()) {
        case BOOL -> data.put((byte) (whole > 0 ? 1 : 0));
        case INT8, UINT8 -> data.put((byte) whole);
        case INT16, UINT16 -> data.putShort((short) whole);
        case INT32, UINT32 -> data.putInt((int) whole);
        case INT64, UINT64 -> data.putLong(whole);
        case FP16 -> data.putShort(SmallFloat.FP16.encode(value));
        case BF16 -> data.putShort(SmallFloat.BF16.encode(value));
        case FP32 -> data.putFloat((float) value);
        case FP64 -> data.putDouble(value);
        case BYTES -> throw new IllegalArgumentException(spec + " holds no numbers");
      }
    }
    return tensor;
  }
}
