// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.rhizome.gossip.Backoff;
import java.time.Duration;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Keeps votes from moving back and forth. A site gets a vote by a move only after two quiet
 * minutes. That time doubles with each further vote that the site loses or fails to take, up to
 * about an hour, and starts anew after six hours without one. Not thread-safe.
 */
final class VoterMoveBackoff {
  private static final Backoff QUIET_NANOS =
      new Backoff(Duration.ofMinutes(2).toNanos(), Duration.ofMinutes(64).toNanos());
  private static final long MEMORY_NANOS = Duration.ofHours(6).toNanos();

  private final SortedMap<String, Setbacks> bySite = new TreeMap<>();

  private record Setbacks(long quietNanos, long lastNanos) {}

  /** Notes that a site lost a vote, or did not take one. */
  void onSetback(String site, long nowNanos) {
    bySite.values().removeIf(known -> nowNanos - known.lastNanos() > MEMORY_NANOS);
    bySite.merge(
        site,
        new Setbacks(QUIET_NANOS.first(), nowNanos),
        (known, first) -> new Setbacks(QUIET_NANOS.next(known.quietNanos()), nowNanos));
  }

  /** Returns whether a vote may move to a node of this site that has been usable that long. */
  boolean allows(String site, long usableNanos, long nowNanos) {
    Setbacks known = bySite.get(site);
    if (known == null || nowNanos - known.lastNanos() > MEMORY_NANOS) {
      return usableNanos >= QUIET_NANOS.first();
    }
    return Math.min(usableNanos, nowNanos - known.lastNanos()) >= known.quietNanos();
  }
}
