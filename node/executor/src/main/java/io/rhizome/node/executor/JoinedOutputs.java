// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import io.rhizome.node.executor.InferenceException.Code;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Collects the outputs of a request's parts, and joins them by rows. Thread-safe. */
public final class JoinedOutputs {
  private final SortedMap<Integer, List<Tensor>> parts = new TreeMap<>();
  private final long allRows;
  private final long maxBytes;
  private long rows;
  private long bytes;
  private long nextCheckBytes;
  private boolean joinable = true;

  /** Creates an empty collection for a request with that many rows. */
  public JoinedOutputs(long allRows) {
    this(allRows, RequestLimits.MAX_JOINED_BYTES);
  }

  /** Does the same for an answer with another size limit. */
  public JoinedOutputs(long allRows, long maxBytes) {
    this.maxBytes = maxBytes;
    this.allRows = allRows;
  }

  /**
   * Adds the outputs of a part. Fails with {@code INVALID_ARGUMENT} as soon as the whole answer is
   * known to be too large.
   *
   * @param position orders the parts in the answer
   * @param count the number of rows in the part's inputs
   */
  public synchronized void add(int position, long count, List<Tensor> outputs)
      throws InferenceException {
    joinable &= accepts(outputs, count);
    if (!joinable) {
      return;
    }
    rows += count;
    bytes += outputs.stream().mapToLong(output -> output.data().remaining()).sum();
    boolean rowsOfOneSize = outputs.stream().allMatch(out -> out.datatype().elementBytes() > 0);
    long expected = rowsOfOneSize && rows > 0 ? bytes / rows * allRows : bytes;
    if (rows < allRows || !parts.isEmpty()) {
      requireFits(expected);
      requireMemory(expected);
    }
    parts.put(position, outputs);
  }

  /**
   * Returns false if the first dimension is no batch. A detector may have a row for each object.
   */
  public synchronized boolean isJoinable() {
    return joinable;
  }

  private void requireFits(long expected) throws InferenceException {
    if (expected > maxBytes) {
      throw new InferenceException(
          Code.INVALID_ARGUMENT,
          "the answer for %d rows takes at least %d bytes, at most %d are allowed: send fewer at once, or raise RHIZOME_HEAP"
              .formatted(allRows, expected, maxBytes));
    }
  }

  /** Fails early if the missing parts and the joined copy would not fit beside other answers. */
  private void requireMemory(long expected) throws InferenceException {
    if (bytes >= nextCheckBytes) {
      nextCheckBytes = bytes + Headroom.MIN_BYTES;
      Headroom.current().reserve(2 * expected - bytes, 0);
      Headroom.current().release();
    }
  }

  /** Returns whether each output has {@code count} rows, shaped like those of earlier parts. */
  private boolean accepts(List<Tensor> outputs, long count) {
    for (int i = 0; i < outputs.size(); i++) {
      List<Long> shape = outputs.get(i).shape();
      List<Long> first = parts.isEmpty() ? shape : parts.values().iterator().next().get(i).shape();
      if (shape.get(0) != count
          || !shape.subList(1, shape.size()).equals(first.subList(1, first.size()))) {
        return false;
      }
    }
    return true;
  }

  /** Returns the outputs of all parts. At least one must have been added. */
  public synchronized List<Tensor> join() throws InferenceException {
    if (!joinable) {
      throw new InferenceException(
          Code.MODEL_FAILED,
          "the model's outputs differ in shape between the rows of a request; send each row in a request of its own");
    }
    List<List<Tensor>> ordered = List.copyOf(parts.values());
    if (ordered.size() == 1) {
      return ordered.get(0);
    }
    Headroom.current().reserve(bytes, 0);
    try {
      return BatchRows.join(ordered);
    } finally {
      Headroom.current().release();
    }
  }
}
