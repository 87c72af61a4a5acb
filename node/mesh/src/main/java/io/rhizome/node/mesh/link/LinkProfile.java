// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * What this node knows of the path to a peer. Time-outs and intervals between nodes derive from it.
 *
 * @param priced true if policy gives the link a price or a cap
 * @param thin true if the link was measured to be narrow
 * @param rttNanos the round-trip time; 0 if it is unknown
 * @param rttVariationNanos the mean deviation of the round-trip time, as in RFC 6298
 */
public record LinkProfile(boolean priced, boolean thin, long rttNanos, long rttVariationNanos) {
  /** A free link of which nothing is known. */
  public static final LinkProfile UNKNOWN = new LinkProfile(false, false, 0);

  /** A link before its first measurement, with room for the round trips of a satellite. */
  public static final LinkProfile UNMEASURED =
      new LinkProfile(false, false, 0, TimeUnit.SECONDS.toNanos(1));

  /** The round trips of a new connection and its first call, with room for one lost packet. */
  private static final int ROUND_TRIPS = 8;

  private static final int VARIATIONS = 4;

  /** A transfer fills the queue of a thin link before any round trip shows it. */
  private static final long THIN_QUEUE_NANOS = TimeUnit.SECONDS.toNanos(8);

  private static final long MAX_ALLOWANCE_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** Creates the profile of a link whose round-trip time is steady. */
  public LinkProfile(boolean priced, boolean thin, long rttNanos) {
    this(priced, thin, rttNanos, 0);
  }

  /** True if background traffic on this link must stay within its budget. */
  public boolean isMetered() {
    return priced || thin;
  }

  /** Returns the time to allow on this link for an exchange that may take {@code onLan} there. */
  public Duration allow(Duration onLan) {
    long allowance =
        ROUND_TRIPS * rttNanos + VARIATIONS * rttVariationNanos + (thin ? THIN_QUEUE_NANOS : 0);
    return onLan.plusNanos(Math.min(allowance, MAX_ALLOWANCE_NANOS));
  }
}
