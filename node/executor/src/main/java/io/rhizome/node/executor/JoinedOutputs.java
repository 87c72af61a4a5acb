// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.node.executor.InferenceException.Code;
import java.util.ArrayList;
import java.util.List;

/** Collects the outputs of a request's parts, and joins them by rows. Not thread-safe. */
public final class JoinedOutputs {
  /** An eighth of the heap, because an answer is copied when it is joined and when it is sent. */
  private static final long MAX_BYTES = Runtime.getRuntime().maxMemory() / 8;

  private final List<List<Tensor>> parts = new ArrayList<>();
  private final long allRows;
  private long rows;
  private long bytes;

  /** Creates an empty collection for a request with that many rows. */
  public JoinedOutputs(long allRows) {
    this.allRows = allRows;
  }

  /**
   * Adds the outputs of the next part. Fails with {@code INVALID_ARGUMENT} as soon as the whole
   * answer is known to be too large.
   */
  public void add(List<Tensor> outputs) throws InferenceException {
    rows += BatchRows.count(outputs);
    bytes += outputs.stream().mapToLong(output -> output.data().remaining()).sum();
    boolean rowsOfOneSize = outputs.stream().allMatch(out -> out.datatype().elementBytes() > 0);
    long expected = rowsOfOneSize && rows > 0 ? bytes / rows * allRows : bytes;
    if (rows < allRows || !parts.isEmpty()) {
      requireFits(expected);
    }
    parts.add(outputs);
  }

  private void requireFits(long expected) throws InferenceException {
    if (expected > MAX_BYTES) {
      throw new InferenceException(
          Code.INVALID_ARGUMENT,
          "the answer for %d rows takes at least %d bytes, at most %d are allowed: send fewer at once, or raise RHIZOME_HEAP"
              .formatted(allRows, expected, MAX_BYTES));
    }
  }

  /** Returns whether each output has {@code count} rows, shaped like those of earlier parts. */
  public boolean accepts(List<Tensor> outputs, long count) {
    for (int i = 0; i < outputs.size(); i++) {
      List<Long> shape = outputs.get(i).shape();
      List<Long> first = parts.isEmpty() ? shape : parts.get(0).get(i).shape();
      if (shape.get(0) != count
          || !shape.subList(1, shape.size()).equals(first.subList(1, first.size()))) {
        return false;
      }
    }
    return true;
  }

  /** Returns the outputs of all parts. At least one must have been added. */
  public List<Tensor> join() {
    return parts.size() == 1 ? parts.get(0) : BatchRows.join(parts);
  }
}
