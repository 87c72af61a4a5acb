// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.node.executor.InferenceException.Code;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/** Joins tensors of several requests along their first dimension, and splits the results again. */
public final class BatchRows {
  private BatchRows() {}

  /** Concatenates the requests' inputs, whose shapes may differ only in the first dimension. */
  public static List<Tensor> join(List<List<Tensor>> requests) {
    List<Tensor> joined = new ArrayList<>();
    for (int i = 0; i < requests.get(0).size(); i++) {
      int input = i;
      joined.add(joinOne(requests.stream().map(inputs -> inputs.get(input)).toList()));
    }
    return joined;
  }

  private static Tensor joinOne(List<Tensor> parts) {
    int bytes = 0;
    long rows = 0;
    for (Tensor part : parts) {
      bytes = Math.addExact(bytes, part.data().remaining());
      rows += part.shape().get(0);
    }
    ByteBuffer data = ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    parts.forEach(part -> data.put(part.data().duplicate()));
    List<Long> shape = new ArrayList<>(parts.get(0).shape());
    shape.set(0, rows);
    return new Tensor(parts.get(0).name(), parts.get(0).datatype(), shape, data.flip());
  }

  /**
   * Splits the outputs by request. Fails with {@code MODEL_FAILED} unless each output has one row
   * per input row.
   */
  public static List<List<Tensor>> split(List<Tensor> outputs, List<List<Tensor>> requests)
      throws InferenceException {
    long all = requests.stream().mapToLong(BatchRows::count).sum();
    for (Tensor output : outputs) {
      if (output.shape().isEmpty() || output.shape().get(0) != all) {
        throw new InferenceException(
            Code.MODEL_FAILED,
            "output '%s' has shape %s for %d rows".formatted(output.name(), output.shape(), all));
      }
    }
    List<ByteBuffer> rest = views(outputs);
    List<List<Tensor>> split = new ArrayList<>();
    for (List<Tensor> request : requests) {
      split.add(next(outputs, rest, count(request)));
    }
    return split;
  }

  /** Cuts a request's inputs into parts of at most that many rows, without copying them. */
  public static List<List<Tensor>> parts(List<Tensor> inputs, long mostRows) {
    List<ByteBuffer> rest = views(inputs);
    List<List<Tensor>> parts = new ArrayList<>();
    for (long left = count(inputs); left > 0; left -= mostRows) {
      parts.add(next(inputs, rest, Math.min(left, mostRows)));
    }
    return parts;
  }

  /** The number of rows of a request. */
  public static long count(List<Tensor> inputs) {
    return inputs.get(0).shape().get(0);
  }

  private static List<ByteBuffer> views(List<Tensor> tensors) {
    return tensors.stream()
        .map(tensor -> tensor.data().duplicate().order(ByteOrder.LITTLE_ENDIAN))
        .toList();
  }

  /** Takes the next rows of each tensor from its remaining bytes. */
  private static List<Tensor> next(List<Tensor> tensors, List<ByteBuffer> rest, long rows) {
    List<Tensor> taken = new ArrayList<>();
    for (int i = 0; i < tensors.size(); i++) {
      taken.add(next(tensors.get(i), rest.get(i), rows));
    }
    return taken;
  }

  private static Tensor next(Tensor output, ByteBuffer rest, long rows) {
    List<Long> shape = new ArrayList<>(output.shape());
    shape.set(0, rows);
    int bytes = Tensors.bytes(output.datatype(), shape, rest);
    ByteBuffer data = rest.slice(rest.position(), bytes).order(ByteOrder.LITTLE_ENDIAN);
    rest.position(rest.position() + bytes);
    return new Tensor(output.name(), output.datatype(), shape, data);
  }
}
