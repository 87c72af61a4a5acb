// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;

/**
 * This node's measurements of the link to one site. Thread-safe.
 *
 * <p>Goals: call a link thin if it carries less than about 600 kbit/s, but not because it is long
 * or a machine is busy, and do not change the verdict back and forth.
 *
 * <p>Algorithm: a sample is the rate at which bytes arrived that the peer sent at once. A narrow
 * link delivers packet by packet, with a pause before each. A long link or a busy reader also has
 * pauses, but a burst follows them, so only small samples count as slow. {@value #SLOW_SAMPLES}
 * slow samples without a fast one make the link thin. {@value #FAST_SAMPLES} fast samples without a
 * slow one make it wide again, after two minutes at the earliest.
 */
public final class LinkEstimate {
  /** The size of three packets. A narrow link delivers no more between two reads. */
  static final int TRICKLE_BYTES = 4_400;

  private static final int SLOW_SAMPLES = 6;
  private static final int FAST_SAMPLES = 4;
  private static final double THIN_BYTES_PER_SECOND = 75_000;
  private static final double WIDE_BYTES_PER_SECOND = 2 * THIN_BYTES_PER_SECOND;

  /** A sender that paces its packets starts at 40 kB in a round trip, however wide the link is. */
  private static final double PACED_BYTES_PER_ROUND_TRIP = 28_000;

  private static final long MIN_THIN_NANOS = TimeUnit.MINUTES.toNanos(2);

  /** A full queue makes TCP's handshake take this long; a satellite and one lost packet do not. */
  private static final long QUEUED_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** The samples of the rate take about half as long to find a link thin. */
  private static final long CROWDED_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final double NANOS_PER_SECOND = 1e9;

  /** The inverse of a new sample's weight in an average. */
  private static final int SMOOTHING = 4;

  private volatile boolean thin;
  private volatile long rttNanos;
  private volatile long rttVariationNanos;
  private volatile OptionalLong queuedAtNanos = OptionalLong.empty();
  private long thinSinceNanos;
  private int slowSamples;
  private int fastSamples;

  /** Takes the round trip of TCP's handshake. */
  public void onHandshake(long nowNanos, long roundTripNanos) {
    if (roundTripNanos >= QUEUED_NANOS) {
      queuedAtNanos = OptionalLong.of(nowNanos);
    }
  }

  /**
   * True if a handshake has lately been slow, and round trips still are. An outage can cause either
   * alone.
   */
  public boolean isCrowded(long nowNanos) {
    OptionalLong at = queuedAtNanos;
    return at.isPresent()
        && nowNanos - at.getAsLong() < CROWDED_NANOS
        && rttNanos >= QUEUED_NANOS / 2;
  }

  /** Takes the smoothed round-trip time of one connection. */
  public synchronized void onRoundTrip(long nanos, long variationNanos) {
    boolean first = rttNanos == 0;
    rttNanos += (nanos - rttNanos) / (first ? 1 : SMOOTHING);
    rttVariationNanos += (variationNanos - rttVariationNanos) / (first ? 1 : SMOOTHING);
  }

  /**
   * Takes a sample of the rate.
   *
   * @param tookNanos the time from the arrival of the preceding byte to that of the last one
   * @param minRttNanos the shortest round trip of the connection; 0 if it is unknown
   */
  synchronized void onArrival(long nowNanos, int bytes, long tookNanos, long minRttNanos) {
    double rate = bytes * NANOS_PER_SECOND / Math.max(1, tookNanos);
    double pacedRate = PACED_BYTES_PER_ROUND_TRIP * NANOS_PER_SECOND / Math.max(1, minRttNanos);
    double slowRate = Math.min(THIN_BYTES_PER_SECOND, pacedRate);
    if (rate >= WIDE_BYTES_PER_SECOND) {
      slowSamples = 0;
      fastSamples = Math.min(FAST_SAMPLES, fastSamples + 1);
      thin &= fastSamples < FAST_SAMPLES || nowNanos - thinSinceNanos < MIN_THIN_NANOS;
    } else if (rate >= slowRate) {
      slowSamples = 0;
    } else if (bytes <= TRICKLE_BYTES) {
      fastSamples = 0;
      slowSamples = Math.min(SLOW_SAMPLES, slowSamples + 1);
      if (slowSamples == SLOW_SAMPLES && !thin) {
        thin = true;
        thinSinceNanos = nowNanos;
      }
    }
  }

  public boolean isThin() {
    return thin;
  }

  /** True if the latest samples contradict the verdict, but are too few to change it. */
  public synchronized boolean isInDoubt() {
    return thin ? fastSamples > 0 : slowSamples > 0;
  }

  /** The round-trip time that the kernel measured; 0 if it is unknown. */
  public long rttNanos() {
    return rttNanos;
  }

  public long rttVariationNanos() {
    return rttVariationNanos;
  }
}
