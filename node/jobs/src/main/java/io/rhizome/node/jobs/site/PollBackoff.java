// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * Spaces the polls of parts behind a metered link. The pause is a quarter of the time that a part
 * has been away, and 30 seconds at most, so a short part still returns soon. Not thread-safe.
 */
final class PollBackoff<P extends Comparable<P>> {
  private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final int AGE_PER_PAUSE = 4;

  private final Map<P, Polls> polls = new TreeMap<>();

  private record Polls(long firstNanos, long lastNanos) {}

  /** Returns whether a part's poll is due, and if so assumes that it is made. */
  boolean takeTurn(P part, long nowNanos) {
    Polls made = polls.getOrDefault(part, new Polls(nowNanos, nowNanos));
    long ageNanos = made.lastNanos() - made.firstNanos();
    if (nowNanos - made.lastNanos() < Math.min(MAX_PAUSE_NANOS, ageNanos / AGE_PER_PAUSE)) {
      return false;
    }
    polls.put(part, new Polls(made.firstNanos(), nowNanos));
    return true;
  }

  /** Forgets all other parts. */
  void retain(Collection<P> parts) {
    polls.keySet().retainAll(parts);
  }
}
