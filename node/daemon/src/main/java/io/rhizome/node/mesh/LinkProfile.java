// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import java.time.Duration;

/**
 * What this node knows of the path to a peer. Time-outs and intervals between nodes derive from it.
 *
 * @param priced true if policy gives the link a price or a cap
 * @param thin true if the link was measured to be narrow
 * @param rttNanos the round-trip time; 0 if it is unknown
 */
public record LinkProfile(boolean priced, boolean thin, long rttNanos) {
  /** A free link of which nothing is known. */
  public static final LinkProfile UNKNOWN = new LinkProfile(false, false, 0);

  /** The round trips of a new connection and its first call, with room for one lost packet. */
  private static final int ROUND_TRIPS = 8;

  /** True if background traffic on this link must stay within its budget. */
  public boolean isMetered() {
    return priced || thin;
  }

  /** Returns the time to allow on this link for an exchange that may take {@code onLan} there. */
  public Duration allow(Duration onLan) {
    return onLan.plusNanos(ROUND_TRIPS * rttNanos);
  }
}
