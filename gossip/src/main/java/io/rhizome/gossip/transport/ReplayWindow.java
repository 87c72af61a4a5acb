// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import java.util.Arrays;

/**
 * A sliding anti-replay window over one sender's counters. The bitmap is a ring with one spare
 * word, so it advances by whole words (RFC 6479).
 */
final class ReplayWindow {
  private static final int WORDS = 17;

  /** Counters at least this far below the highest are rejected as too old. */
  static final int SIZE = (WORDS - 1) * Long.SIZE;

  private final long[] seen = new long[WORDS];
  private long highest = -1;

  /** Records the counter of an authentic packet; false if it is a duplicate or too old. */
  boolean accept(long counter) {
    if (counter < 0 || counter <= highest - SIZE) {
      return false;
    }
    if (counter > highest) {
      long before = highest < 0 ? -1 : highest / Long.SIZE;
      long ahead = counter / Long.SIZE - before;
      if (ahead >= WORDS) {
        Arrays.fill(seen, 0);
      } else {
        for (long word = before + 1; word <= before + ahead; word++) {
          seen[(int) (word % WORDS)] = 0;
        }
      }
      highest = counter;
    }
    int word = (int) (counter / Long.SIZE % WORDS);
    long bit = 1L << (counter % Long.SIZE);
    boolean isNew = (seen[word] & bit) == 0;
    seen[word] |= bit;
    return isNew;
  }
}
