// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;

/**
 * Encodes and merges the results of a slice. An item's first result wins.
 *
 * <p>The answers of a block differ only in their last bytes. So if there are more results than a
 * slice of release 0.6 has, each stores only what follows the start that it shares with the one
 * before it.
 */
public final class SliceResults {
  private static final byte FORMAT = 1;
  private static final byte SHARING_FORMAT = 2;
  private static final int MAX_HEAD_BYTES = 4 + 1 + 2 + 4;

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
    boolean shares = results.size() > Job.MAX_SLICE_BLOCKS;
    int bytes = 1;
    for (ItemResult result : results) {
      bytes += MAX_HEAD_BYTES + result.value().length;
    }
    ByteBuffer out = ByteBuffer.allocate(bytes).put(shares ? SHARING_FORMAT : FORMAT);
    byte[] previous = {};
    for (ItemResult result : results) {
      byte[] value = result.value();
      int shared = shares ? sharedBytes(previous, value) : 0;
      out.putInt(result.item()).put((byte) result.kind().code());
      if (shares) {
        out.putShort((short) shared);
      }
      out.putInt(value.length - shared).put(value, shared, value.length - shared);
      previous = value;
    }
    return Arrays.copyOf(out.array(), out.position());
  }

  private static int sharedBytes(byte[] one, byte[] other) {
    int mismatch = Arrays.mismatch(one, other);
    return Math.min(Short.MAX_VALUE, mismatch < 0 ? one.length : mismatch);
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
      byte format = in.get();
      if (format != FORMAT && format != SHARING_FORMAT) {
        throw new IllegalArgumentException("results of a format that is not known here");
      }
      byte[] value = {};
      while (in.hasRemaining()) {
        int item = in.getInt();
        ItemResult.Kind kind = ItemResult.Kind.of(in.get());
        int shared = format == SHARING_FORMAT ? in.getShort() : 0;
        int length = in.getInt();
        if (shared < 0 || shared > value.length || length < 0 || length > in.remaining()) {
          throw new IllegalArgumentException("the stored results are truncated");
        }
        value = Arrays.copyOf(value, shared + length);
        in.get(value, shared, length);
        results.add(new ItemResult(item, kind, value));
      }
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("the stored results are truncated", e);
    }
    return results;
  }
}
