// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

/**
 * Derives the time-outs for a member of another site from the round-trip time. A link that has not
 * been measured is taken to be slow, so that a node survives its first seconds behind a thin one.
 */
public final class RemoteTimeouts {
  private static final long SECOND = 1_000_000_000L;
  private static final long UNMEASURED_RTT_NANOS = 3 * SECOND / 2;

  private RemoteTimeouts() {}

  /** The least wait for an ack on a free link; 0 within the site. */
  public static long probeNanos(Peer peer) {
    return Math.min(5 * SECOND, 3 * rttNanos(peer) / 2);
  }

  /**
   * The wait for an ack on a metered link. The upper bound keeps a probe within 15 s, and so the
   * detection of an outage within 90 s. An ack that is later than the time-out still counts.
   */
  public static long meteredProbeNanos(Peer peer) {
    return Math.max(SECOND, Math.min(5 * SECOND / 2, 3 * rttNanos(peer)));
  }

  /**
   * The least time that a suspect has to refute; 0 within the site. Across a metered link it allows
   * for the repeats of a {@code Bridge} in both directions.
   */
  static long suspicionNanos(Peer peer) {
    return Math.max(peer.metered ? 8 * SECOND : 0, Math.min(20 * SECOND, 8 * rttNanos(peer)));
  }

  private static long rttNanos(Peer peer) {
    RemoteSite site = peer.site;
    if (site == null) {
      return 0;
    }
    return site.rttNanos < 0 ? UNMEASURED_RTT_NANOS : site.rttNanos;
  }
}
