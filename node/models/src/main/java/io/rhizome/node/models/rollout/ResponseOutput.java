// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * One output of a response, read as texts or as numbers. Malformed data causes an {@link
 * IllegalArgumentException}.
 */
record ResponseOutput(Tensor tensor) {
  /** The outputs of an answer by name. Models that nodes run answer with raw contents. */
  static Map<String, ResponseOutput> of(ModelInferResponse answer) {
    if (answer.getRawOutputContentsCount() != answer.getOutputsCount()) {
      throw new IllegalArgumentException("an output has no raw contents");
    }
    Map<String, ResponseOutput> outputs = new TreeMap<>();
    for (int i = 0; i < answer.getOutputsCount(); i++) {
      ModelInferResponse.InferOutputTensor output = answer.getOutputs(i);
      outputs.put(
          output.getName(),
          new ResponseOutput(
              new Tensor(
                  output.getName(),
                  Datatype.valueOf(output.getDatatype()),
                  output.getShapeList(),
                  answer.getRawOutputContents(i).asReadOnlyByteBuffer())));
    }
    return outputs;
  }

  boolean isText() {
    return tensor.datatype() == Datatype.BYTES;
  }

  boolean isFloat() {
    return switch (tensor.datatype()) {
      case FP16, BF16, FP32, FP64 -> true;
      default -> false;
    };
  }

  /** The length of the last dimension, at least 1. */
  int width() {
    List<Long> shape = tensor.shape();
    return shape.isEmpty() ? 1 : Math.max(1, shape.get(shape.size() - 1).intValue());
  }

  List<String> texts() {
    return ByteStrings.elements(tensor).stream()
        .map(element -> StandardCharsets.UTF_8.decode(element).toString())
        .toList();
  }

  /** The number of elements of a numeric output. */
  int count() {
    return tensor.data().remaining() / tensor.datatype().elementBytes();
  }

  /** Reads {@code count} elements of a numeric output. */
  double[] numbers(int first, int count) {
    ByteBuffer data = tensor.data().slice().order(ByteOrder.LITTLE_ENDIAN);
    data.position(first * tensor.datatype().elementBytes());
    double[] numbers = new double[count];
    for (int i = 0; i < count; i++) {
      numbers[i] =
          switch (tensor.datatype()) {
            case BOOL, UINT8 -> Byte.toUnsignedInt(data.get());
            case INT8 -> data.get();
            case UINT16 -> data.getChar();
            case INT16 -> data.getShort();
            case UINT32, INT32 -> data.getInt();
            case UINT64, INT64 -> (double) data.getLong();
            case FP16 -> half(data.getShort());
            case BF16 -> Float.intBitsToFloat(data.getShort() << 16);
            case FP32 -> data.getFloat();
            case FP64 -> data.getDouble();
            case BYTES -> throw new IllegalArgumentException(tensor.name() + " holds no numbers");
          };
    }
    return numbers;
  }

  /** Decodes an IEEE 754 binary16 number. */
  private static double half(short bits) {
    int exponent = (bits >> 10) & 0x1f;
    int fraction = bits & 0x3ff;
    double magnitude =
        switch (exponent) {
          case 0 -> Math.scalb((double) fraction, -24);
          case 0x1f -> fraction == 0 ? Double.POSITIVE_INFINITY : Double.NaN;
          default -> Math.scalb((double) (0x400 + fraction), exponent - 25);
        };
    return bits < 0 ? -magnitude : magnitude;
  }
}
