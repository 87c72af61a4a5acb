// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.Tensor;
import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Marks the texts that a model did not read whole. A task adds the marks to its outputs as one more
 * tensor, so that they follow their rows when a batch is split. Clients never get that tensor.
 */
public final class TruncatedTexts {
  private static final String NAME = "rhizome_truncated";

  private TruncatedTexts() {}

  /** Returns a task's answer, followed by the marks if a text was cut. */
  static List<Tensor> mark(Tensor answer, BitSet truncated, int texts) {
    if (truncated.isEmpty()) {
      return List.of(answer);
    }
    ByteBuffer marks = ByteBuffer.allocate(texts);
    truncated.stream().forEach(text -> marks.put(text, (byte) 1));
    return List.of(answer, new Tensor(NAME, Datatype.BOOL, List.of((long) texts), marks));
  }

  /** Returns the indexes of the marked texts, in ascending order. */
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
