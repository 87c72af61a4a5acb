// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.local;

import io.rhizome.node.executor.SmallFloat;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.devices.Device;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.PrimitiveIterator;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** Compares outputs of calls of different sizes, in which a runtime may add in another order. */
final class Rounding {
  /** The allowed difference, as a share of an output's largest value. */
  private static final double TOLERANCE = 1e-4;

  /** The same for 16-bit numbers, and for GPUs, which multiply FP32 with 10 bits of precision. */
  private static final double COARSE_TOLERANCE = 1e-2;

  private Rounding() {}

  /** Returns the difference that rounding explains in an output; 0 unless it is floating-point. */
  static double allowedIn(Tensor output, Device device) {
    boolean coarse = device.isGpu() || output.datatype().elementBytes() == Short.BYTES;
    double largest = floats(output).filter(Double::isFinite).map(Math::abs).max().orElse(0);
    return largest * (coarse ? COARSE_TOLERANCE : TOLERANCE);
  }

  /** Returns whether the shapes are equal, and no elements differ by more than {@code allowed}. */
  static boolean agree(Tensor one, Tensor other, double allowed) {
    if (one.equals(other)) {
      return true;
    }
    if (!one.shape().equals(other.shape()) || floats(one).findAny().isEmpty()) {
      return false;
    }
    PrimitiveIterator.OfDouble others = floats(other).iterator();
    return floats(one).allMatch(value -> isClose(value, others.nextDouble(), allowed));
  }

  private static boolean isClose(double one, double other, double allowed) {
    return Double.compare(one, other) == 0 || Math.abs(one - other) <= allowed;
  }

  /** Returns the elements of a floating-point tensor, and none of any other tensor. */
  static DoubleStream floats(Tensor tensor) {
    ByteBuffer data = tensor.data().slice().order(ByteOrder.LITTLE_ENDIAN);
    int size = tensor.datatype().elementBytes();
    IntStream offsets = IntStream.iterate(0, at -> at < data.limit(), at -> at + size);
    return switch (tensor.datatype()) {
      case FP16 -> offsets.mapToDouble(at -> SmallFloat.FP16.decode(data.getShort(at)));
      case BF16 -> offsets.mapToDouble(at -> SmallFloat.BF16.decode(data.getShort(at)));
      case FP32 -> offsets.mapToDouble(data::getFloat);
      case FP64 -> offsets.mapToDouble(data::getDouble);
      default -> DoubleStream.empty();
    };
  }
}
