// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.image;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Scales the columns of an image. Adds each input row to the output rows that it reaches, and
 * passes the complete ones on. Not thread-safe.
 */
final class VerticalPass implements RowSink {
  private final FilterWeights weights;
  private final RowSink next;

  /** The current row. The compiler uses vector instructions only if a loop has one type. */
  private final int[] widened;

  private final byte[] scaled;

  /** The sums of the incomplete output rows, from {@link #first} on, and then spare zeros. */
  private final List<int[]> sums = new ArrayList<>();

  private int first;
  private int y;

  /** Creates a pass for the rows that are inputs of the weights. */
  VerticalPass(FilterWeights weights, int rowBytes, RowSink next) {
    this.weights = weights;
    this.next = next;
    widened = new int[rowBytes];
    scaled = new byte[rowBytes];
  }

  @Override
  public void accept(byte[] row) {
    widen(row, widened);
    for (int to = first; to < weights.outputs() && weights.begin(to) <= y; to++) {
      if (to - first == sums.size()) {
        sums.add(new int[row.length]);
      }
      add(widened, weights.of(to)[y - weights.begin(to)], sums.get(to - first));
      if (weights.end(to) == y + 1) {
        finishFirst();
      }
    }
    y++;
  }

  private void finishFirst() {
    int[] complete = sums.remove(0);
    for (int x = 0; x < complete.length; x++) {
      scaled[x] = FilterWeights.toSample(complete[x]);
    }
    first++;
    next.accept(scaled);
    Arrays.fill(complete, 0);
    sums.add(complete);
  }

  private static void widen(byte[] row, int[] into) {
    for (int x = 0; x < row.length; x++) {
      into[x] = row[x] & 0xff;
    }
  }

  private static void add(int[] row, int weight, int[] into) {
    for (int x = 0; x < row.length; x++) {
      into[x] += weight * row[x];
    }
  }
}
