// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

/**
 * Decides which states a replica may show while it replays history. It shows none until it has
 * reached the position that was the newest when it fell behind. That target does not move, so
 * steady writes cannot keep it from showing anything. Positions are versions or log indexes.
 *
 * <p>Example: a replica at 3 hears of 7. It shows none of 4 to 6, and shows 7 even if it has heard
 * of 9 meanwhile. Not thread-safe.
 */
public final class CatchUp {
  private boolean behind;
  private long target;

  /** Returns whether the state at a position may be shown, given the newest known position. */
  public boolean mayShow(long position, long newest) {
    if (!behind) {
      target = newest;
    }
    behind = position < target;
    return !behind;
  }

  /**
   * Lets the next call choose a new target, because the replica was cut off for an unknown time.
   */
  public void restart() {
    behind = false;
  }
}
