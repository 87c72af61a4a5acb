// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import io.rhizome.node.mesh.link.LinkProfile;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * How often a follower gets a heartbeat. Changes of policy never wait for it.
 *
 * @param seconds the time between two heartbeats
 * @param nextWithin what the follower may count on, with the link's delay; zero at the usual pace
 */
public record FeedHeartbeat(long seconds, Duration nextWithin) {
  static final FeedHeartbeat USUAL = new FeedHeartbeat(1, Duration.ZERO);

  private static final long METERED_SECONDS = 30;

  /** Leaves room for a late heartbeat before a follower would reject requests. */
  private static final int HEARTBEATS_IN_MAX_AGE = 3;

  /** Returns the pace on a link, given the lowest limit that policy sets on its own age. */
  public static FeedHeartbeat on(LinkProfile link, long maxAgeNanos) {
    long seconds =
        Math.min(
            METERED_SECONDS, TimeUnit.NANOSECONDS.toSeconds(maxAgeNanos) / HEARTBEATS_IN_MAX_AGE);
    return link.isMetered() && seconds > USUAL.seconds()
        ? new FeedHeartbeat(seconds, link.allow(Duration.ofSeconds(seconds)))
        : USUAL;
  }
}
