// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.time;

import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import java.time.Instant;
import java.util.Comparator;

/**
 * The clock for the expiry of API keys and join tokens. Each node uses its own clock, so a leader's
 * wrong clock expires no keys. A machine without a battery may start in 1970; such a node uses the
 * timestamp of the newest policy record.
 */
public final class ExpiryClock {
  /** A time before this code was written. An earlier reading means that the clock is not set. */
  private static final long EARLIEST_MILLIS = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

  private ExpiryClock() {}

  /**
   * Returns Unix milliseconds.
   *
   * @param wallMillis this node's wall clock
   * @param stampMillis the newest record's timestamp
   */
  public static long nowMillis(long wallMillis, long stampMillis) {
    return isSet(wallMillis) ? wallMillis : Math.max(wallMillis, stampMillis);
  }

  /** Returns false for the reading of a clock that was never set. */
  public static boolean isSet(long wallMillis) {
    return wallMillis >= EARLIEST_MILLIS;
  }

  /** Returns the timestamp of the most recently changed resource, or 0 if there is none. */
  public static long stampMillis(PolicySnapshot policy) {
    return policy.resources().values().stream()
        .max(Comparator.comparingLong(Resource::version))
        .map(Resource::stampMillis)
        .orElse(0L);
  }
}
