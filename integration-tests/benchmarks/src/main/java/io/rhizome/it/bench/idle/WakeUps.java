// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.idle;

import java.util.HashMap;
import java.util.Map;

/**
 * Sums the wake-ups of threads over repeated readings. Linux forgets the count of a thread that has
 * ended, so the difference of two readings would be too low, or even negative. Not thread-safe.
 */
final class WakeUps {
  private final Map<Long, Long> lastByThread;
  private long total;

  /** Starts at a first reading: the count of each thread by its id. */
  WakeUps(Map<Long, Long> first) {
    lastByThread = new HashMap<>(first);
  }

  /** Adds a reading. A count that has fallen belongs to a new thread with an old id. */
  void add(Map<Long, Long> reading) {
    reading.forEach((thread, count) -> {
      long last = lastByThread.getOrDefault(thread, 0L);
      total += count >= last ? count - last : count;
    });
    lastByThread.putAll(reading);
  }

  /** Returns the wake-ups since the first reading. */
  long total() {
    return total;
  }
}
