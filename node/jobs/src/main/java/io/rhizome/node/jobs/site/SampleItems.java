// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Draws items from all parts of a dry run, which stores nothing and learns its length only at its
 * end. It keeps the item at every n-th byte, and doubles n when it holds too much. An item's chance
 * therefore grows with its size. Not thread-safe.
 */
final class SampleItems {
  /** The eighths of the job, in an order that is spread even if only the first few are run. */
  private static final List<Integer> DRAWS = List.of(4, 1, 6, 3, 7, 0, 5, 2);

  private static final int MAX_KEPT = 128;
  private static final int MAX_KEPT_BYTES = 8 << 20;

  /** An item that is longer than the stride appears several times. */
  private List<byte[]> kept = new ArrayList<>();

  private long strideBytes = 1;
  private long bytes;

  void add(byte[] item) {
    bytes += Math.max(1, item.length);
    while ((kept.size() + 1) * strideBytes <= bytes) {
      kept.add(item);
      while (kept.size() == MAX_KEPT || (kept.size() > 1 && keptBytes() > MAX_KEPT_BYTES)) {
        kept =
            new ArrayList<>(
                IntStream.range(0, kept.size() / 2).mapToObj(i -> kept.get(2 * i + 1)).toList());
        strideBytes *= 2;
      }
    }
  }

  private long keptBytes() {
    return kept.stream().distinct().mapToLong(item -> item.length).sum();
  }

  /** Returns the draws, which may repeat an item. At least one must have been added. */
  List<byte[]> draw() {
    return DRAWS.stream()
        .map(part -> kept.get(kept.size() * (2 * part + 1) / (2 * DRAWS.size())))
        .toList();
  }

  void clear() {
    kept.clear();
  }
}
