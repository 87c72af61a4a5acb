// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip;

/**
 * Exponential back-off: pauses that double from a first one to a longest one. All retries take
 * their pauses from here. The owner keeps the last pause or the number of failures, and chooses the
 * unit.
 */
public record Backoff(long first, long longest) {
  /** Returns the pause that follows another; the first one after 0. */
  public long next(long previous) {
    return previous > longest / 2 ? longest : Math.min(longest, Math.max(first, 2 * previous));
  }

  /** Returns the pause after this many earlier pauses. */
  public long after(int pauses) {
    long pause = next(0);
    for (int i = 0; i < pauses && pause > 0 && pause < longest; i++) {
      pause = next(pause);
    }
    return pause;
  }
}
