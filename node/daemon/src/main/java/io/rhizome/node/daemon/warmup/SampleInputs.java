// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.warmup;

import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Makes small inputs for the models that are fast enough to gain by a warm executor. */
final class SampleInputs {
  private static final byte[] TEXT = "a few words to warm up with".getBytes(StandardCharsets.UTF_8);

  private SampleInputs() {}

  /**
   * Returns a name that is equal for the models whose requests run the same code; empty for a model
   * without samples.
   */
  static String kindOf(Manifest model) {
    if (TableSchema.isIn(model)) {
      return "table";
    }
    TaskSpec task = model.task();
    return task != null && task.inputs().stream().anyMatch(input -> input.name().equals("text"))
        ? task.name()
        : "";
  }

  /** Returns a sentence for each text, and zeros for a table's numbers. */
  static List<Tensor> of(Manifest model) {
    return model.clientInputs().stream().map(SampleInputs::of).toList();
  }

  private static Tensor of(TensorSpec input) {
    List<Long> shape = input.shape().stream().map(size -> size < 0 ? 1 : size).toList();
    int elements = Math.toIntExact(shape.stream().reduce(1L, Math::multiplyExact));
    boolean isText = input.datatype() == Datatype.BYTES;
    int elementBytes = isText ? Integer.BYTES + TEXT.length : input.datatype().elementBytes();
    ByteBuffer data = ByteBuffer.allocate(elements * elementBytes).order(ByteOrder.LITTLE_ENDIAN);
    while (isText && data.hasRemaining()) {
      data.putInt(TEXT.length).put(TEXT);
    }
    return new Tensor(input.name(), input.datatype(), shape, data.clear().asReadOnlyBuffer());
  }
}
