// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.node.executor.InferenceException.Code;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/** Joins tensors of several requests along their first dimension, and splits the results again. */
final class BatchRows {
  private BatchRows() {}

  /** Concatenates the requests' inputs, whose shapes may differ only in the first dimension. */
  static List<Tensor> join(List<List<Tensor>> requests) {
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
  static List<List<Tensor>> split(List<Tensor> outputs, List<List<Tensor>> requests)
      throws InferenceException {
    long all = requests.stream().mapToLong(BatchRows::count).sum();
    for (Tensor output : outputs) {
      if (output.shape().isEmpty() || output.shape().get(0) != all) {
        throw new InferenceException(
            Code.MODEL_FAILED,
            "output '%s' has shape %s for %d rows".formatted(output.name(), output.shape(), all));
      }
    }
    List<ByteBuffer> rest = new ArrayList<>();
    outputs.forEach(output -> rest.add(output.data().duplicate().order(ByteOrder.LITTLE_ENDIAN)));
    List<List<Tensor>> split = new ArrayList<>();
    for (List<Tensor> request : requests) {
      List<Tensor> own = new ArrayList<>();
      for (int i = 0; i < outputs.size(); i++) {
        own.add(next(outputs.get(i), rest.get(i), count(request)));
      }
      split.add(own);
    }
    return split;
  }

  /** The number of rows of a request. */
  static long count(List<Tensor> inputs) {
    return inputs.get(0).shape().get(0);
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
