// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/** Encodes and merges the results of a slice. An item's first result wins. */
public final class SliceResults {
  private static final byte FORMAT = 1;
  private static final int HEAD_BYTES = 4 + 1 + 4;

  private SliceResults() {}

  /** Merges results in item order. Those in {@code first} take precedence. */
  public static List<ItemResult> merge(List<ItemResult> first, List<ItemResult> later) {
    TreeMap<Integer, ItemResult> all = new TreeMap<>();
    first.forEach(result -> all.put(result.item(), result));
    later.forEach(result -> all.putIfAbsent(result.item(), result));
    return List.copyOf(all.values());
  }

  /** Returns the successful results. */
  public static List<ItemResult> successful(List<ItemResult> results) {
    return results.stream().filter(result -> !result.failed()).toList();
  }

  /** Encodes results for the store. */
  public static byte[] encode(List<ItemResult> results) {
    int bytes = 1;
    for (ItemResult result : results) {
      bytes += HEAD_BYTES + result.value().length;
    }
    ByteBuffer out = ByteBuffer.allocate(bytes).put(FORMAT);
    for (ItemResult result : results) {
      out.putInt(result.item()).put((byte) result.kind().code()).putInt(result.value().length);
      out.put(result.value());
    }
    return out.array();
  }

  /**
   * Decodes the output of {@link #encode}.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  public static List<ItemResult> decode(byte[] stored) {
    ByteBuffer in = ByteBuffer.wrap(stored);
    List<ItemResult> results = new ArrayList<>();
    try {
      if (in.get() != FORMAT) {
        throw new IllegalArgumentException("results of a format that is not known here");
      }
      while (in.hasRemaining()) {
        int item = in.getInt();
        ItemResult.Kind kind = ItemResult.Kind.of(in.get());
        int length = in.getInt();
        if (length < 0 || length > in.remaining()) {
          throw new IllegalArgumentException("the stored results are truncated");
        }
        byte[] value = new byte[length];
        in.get(value);
        results.add(new ItemResult(item, kind, value));
      }
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("the stored results are truncated", e);
    }
    return results;
  }
}
