// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

/** Finds intervals without events. */
public final class Gaps {
  private Gaps() {}

  /**
   * Returns the longest interval between consecutive events that overlaps the span from {@code
   * from} to {@code to}. The interval may extend beyond the span. If no event precedes or follows
   * the span, the boundary of the span counts as one.
   *
   * @param events the event times, in ascending order
   */
  public static long longest(long[] events, long from, long to) {
    long before = from;
    long longest = 0;
    for (long event : events) {
      if (event - from <= 0) {
        before = event;
        continue;
      }
      longest = Math.max(longest, event - before);
      before = event;
      if (event - to >= 0) {
        return longest;
      }
    }
    return Math.max(longest, to - before);
  }
}
