// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Marks the rows that were cut: a text that the model did not read whole, or an image of whose
 * detections only the best are listed. A task adds the marks to its outputs as one more tensor, so
 * that they follow their rows when a batch is split. Clients never get that tensor.
 */
public final class TruncatedRows {
  private static final String NAME = "rhizome_truncated";

  private TruncatedRows() {}

  /** Returns a task's answer, followed by the marks if a row was cut. */
  static List<Tensor> mark(Tensor answer, BitSet truncated, int rows) {
    if (truncated.isEmpty()) {
      return List.of(answer);
    }
    ByteBuffer marks = ByteBuffer.allocate(rows);
    truncated.stream().forEach(row -> marks.put(row, (byte) 1));
    return List.of(answer, new Tensor(NAME, Datatype.BOOL, List.of((long) rows), marks));
  }

  /** Returns the indexes of the marked rows, in ascending order. */
  public static List<Integer> in(List<Tensor> outputs) {
    if (!hasMarks(outputs)) {
      return List.of();
    }
    ByteBuffer marks = outputs.get(outputs.size() - 1).data().slice();
    return IntStream.range(0, marks.remaining()).filter(i -> marks.get(i) != 0).boxed().toList();
  }

  /** Returns the outputs without the marks. */
  public static List<Tensor> without(List<Tensor> outputs) {
    return hasMarks(outputs) ? outputs.subList(0, outputs.size() - 1) : outputs;
  }

  private static boolean hasMarks(List<Tensor> outputs) {
    return outputs.size() > 1 && outputs.get(outputs.size() - 1).name().equals(NAME);
  }
}
