// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.SmallFloat;
import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Datatype;
import io.rhizome.store.TensorSpec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.List;
import java.util.function.DoubleUnaryOperator;
import java.util.function.IntToDoubleFunction;

/** Reads and writes FP32 tensors. */
final class FloatTensors {
  private FloatTensors() {}

  /** The elements of a tensor, row by row. */
  static FloatBuffer elements(Tensor tensor) {
    return tensor.data().slice().order(ByteOrder.LITTLE_ENDIAN).asFloatBuffer();
  }

  /** The elements of an FP32 or FP16 tensor, by their index. */
  static IntToDoubleFunction reader(Tensor tensor) {
    ByteBuffer data = tensor.data().slice().order(ByteOrder.LITTLE_ENDIAN);
    return tensor.datatype() == Datatype.FP16
        ? i -> SmallFloat.FP16.decode(data.getShort(i * Short.BYTES))
        : i -> data.getFloat(i * Float.BYTES);
  }

  /** Copies a row of an FP32 or FP16 tensor, which has the length of {@code into}. */
  static void readRow(Tensor tensor, int row, float[] into) {
    if (tensor.datatype() == Datatype.FP32) {
      elements(tensor).get(row * into.length, into);
      return;
    }
    IntToDoubleFunction values = reader(tensor);
    for (int i = 0; i < into.length; i++) {
      into[i] = (float) values.applyAsDouble(row * into.length + i);
    }
  }

  /** Converts FP32 elements to FP16 in place, and returns the half of the buffer that has them. */
  static ByteBuffer halve(ByteBuffer elements) {
    int count = elements.limit() / Float.BYTES;
    for (int i = 0; i < count; i++) {
      elements.putShort(
          i * Short.BYTES, SmallFloat.FP16.encode(elements.getFloat(i * Float.BYTES)));
    }
    return elements.limit(count * Short.BYTES);
  }

  /** Copies one row of {@code length} elements. */
  static float[] row(FloatBuffer elements, int row, int length) {
    float[] values = new float[length];
    elements.get(row * length, values);
    return values;
  }

  /**
   * Fails if a score is NaN or infinitely high. Any comparison would pass over it, and so find
   * nothing.
   *
   * @param row the row of the request that the scores belong to
   */
  static void requireScores(float[] scores, int row) throws InferenceException {
    for (float score : scores) {
      if (!(score < Float.POSITIVE_INFINITY)) {
        throw InferenceException.notANumber(row, score);
      }
    }
  }

  /** The index of the highest of the first {@code count} values; the lowest of equal ones. */
  static int highest(float[] values, int count) {
    int best = 0;
    for (int i = 1; i < count; i++) {
      best = values[i] > values[best] ? i : best;
    }
    return best;
  }

  /** A tensor with one row for each array. */
  static Tensor ofRows(String name, List<float[]> rows) {
    int length = rows.get(0).length;
    return of(name, List.of((long) rows.size(), (long) length), rows);
  }

  /** A tensor of rank 1 with one element for each row. */
  static Tensor ofScores(String name, float[] scores) {
    return of(name, List.of((long) scores.length), List.of(scores));
  }

  /** The output {@value TaskOutputs#SCORE} for logits of shape [batch, 1]. */
  static Tensor scores(Tensor logits, DoubleUnaryOperator activation) {
    FloatBuffer elements = elements(logits);
    float[] scores = new float[elements.remaining()];
    for (int i = 0; i < scores.length; i++) {
      scores[i] = (float) activation.applyAsDouble(elements.get(i));
    }
    return ofScores(TaskOutputs.SCORE, scores);
  }

  private static Tensor of(String name, List<Long> shape, List<float[]> rows) {
    int count = rows.stream().mapToInt(row -> row.length).sum();
    ByteBuffer data =
        ByteBuffer.allocate(Math.multiplyExact(count, Float.BYTES)).order(ByteOrder.LITTLE_ENDIAN);
    rows.forEach(data.asFloatBuffer()::put);
    return new Tensor(name, Datatype.FP32, shape, data);
  }

  /**
   * Finds the output that has a task's scores: the one of that name, else the first of all.
   *
   * @throws IllegalArgumentException if it is not FP32 of that rank
   */
  static int find(List<TensorSpec> outputs, String name, int rank) {
    int found = 0;
    for (int i = 0; i < outputs.size(); i++) {
      found = outputs.get(i).name().equals(name) ? i : found;
    }
    TensorSpec output = outputs.get(found);
    if (output.datatype() != Datatype.FP32 || output.shape().size() != rank) {
      throw new IllegalArgumentException(
          "expected '%s' as FP32 with %d dimensions, its output is %s"
              .formatted(name, rank, output));
    }
    return found;
  }
}
