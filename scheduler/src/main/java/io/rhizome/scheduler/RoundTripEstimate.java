// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler;

import io.rhizome.gossip.Backoff;

/**
 * The network round-trip time to one peer, from requests or, failing that, from load probes.
 *
 * <p>Request samples expire, so that one slow sample, such as a TLS handshake, does not keep
 * requests from the peer for ever. But probes are small, and make a narrow or lossy link look fast.
 * Two rules limit the requests that are lost to retesting such a link:
 *
 * <ul>
 *   <li>The expired estimate applies again while a request is outstanding, so one request retests.
 *   <li>Each retest that is much slower than a probe doubles the lifetime of the estimate.
 * </ul>
 *
 * <p>Not thread-safe.
 */
final class RoundTripEstimate {
  private static final long MIN_LIFETIME_NANOS = 1_000_000_000L;
  private static final Backoff LIFETIME_NANOS = new Backoff(MIN_LIFETIME_NANOS, 4_000_000_000L);

  /** A retest holds other requests back for at most this long after the expiry. */
  private static final long RETEST_NANOS = 1_000_000_000L;

  /** A link is slow if requests take twice as long as a probe, plus this allowance for jitter. */
  private static final long JITTER_NANOS = 5_000_000L;

  /** An abandoned request counts as this multiple of its wait, since its full time is unknown. */
  private static final long ABANDONED_FACTOR = 2;

  private static final long MAX_RETEST_FACTOR = 4;
  private static final double SMOOTHING = 0.2;
  private static final long UNKNOWN = -1;

  private long requestNanos = UNKNOWN;
  private long requestAtNanos;
  private long lifetimeNanos = MIN_LIFETIME_NANOS;
  private long probeNanos = UNKNOWN;
  private long probeAtNanos;

  /** Records a request's round-trip time, excluding the time spent on the peer. */
  void onRequest(long nowNanos, long nanos) {
    if (hasRequestWithin(nowNanos, lifetimeNanos)) {
      requestNanos = smoothed(requestNanos, nanos);
    } else if (isSlow(requestNanos) && isSlow(nanos)) {
      // The cap lets the estimate recover from an outlier, such as a hang, in one retest.
      requestNanos = Math.min(smoothed(requestNanos, nanos), MAX_RETEST_FACTOR * nanos);
      lifetimeNanos = LIFETIME_NANOS.next(lifetimeNanos);
    } else {
      requestNanos = hasFreshProbe(nowNanos) ? smoothed(probeNanos, nanos) : nanos;
    }
    if (!isSlow(requestNanos)) {
      lifetimeNanos = MIN_LIFETIME_NANOS;
    }
    requestAtNanos = nowNanos;
  }

  /**
   * Records a request that was abandoned after at least this round-trip time. Hedges and time-outs
   * abandon the slowest requests, so the completed ones alone make a lossy link look fast.
   *
   * <p>Counts only on a link that is known to be slow. Elsewhere, a slow execution is the likelier
   * cause.
   */
  void onAbandoned(long nowNanos, long minNanos) {
    if (isSlow(requestNanos) && isSlow(minNanos)) {
      onRequest(nowNanos, Math.max(requestNanos, ABANDONED_FACTOR * minNanos));
    }
  }

  /**
   * Records the round-trip time of a load probe. Without probes, gossip samples taken while the
   * peer hung would keep requests away long after it recovered.
   */
  void onProbe(long nowNanos, long nanos) {
    probeNanos = Math.max(0, nanos);
    probeAtNanos = nowNanos;
  }

  /** Returns the round-trip time, or -1 without a recent sample. */
  long nanos(long nowNanos, boolean requestOutstanding) {
    boolean retesting = requestOutstanding && isSlow(requestNanos);
    if (hasRequestWithin(nowNanos, lifetimeNanos + (retesting ? RETEST_NANOS : 0))) {
      return requestNanos;
    }
    return hasFreshProbe(nowNanos) ? probeNanos : UNKNOWN;
  }

  /** Returns the last estimate regardless of its age; 0 without any sample. */
  long lastNanos() {
    boolean probeCounts = probeNanos != UNKNOWN && !hasRequestWithin(probeAtNanos, lifetimeNanos);
    return probeCounts ? probeNanos : Math.max(0, requestNanos);
  }

  private boolean hasRequestWithin(long nowNanos, long ageNanos) {
    return requestNanos != UNKNOWN && nowNanos - requestAtNanos <= ageNanos;
  }

  private boolean hasFreshProbe(long nowNanos) {
    return probeNanos != UNKNOWN && nowNanos - probeAtNanos <= MIN_LIFETIME_NANOS;
  }

  private boolean isSlow(long nanos) {
    return probeNanos != UNKNOWN && nanos > 2 * probeNanos + JITTER_NANOS;
  }

  private static long smoothed(long mean, long sample) {
    return Math.round(mean + SMOOTHING * (sample - mean));
  }
}
