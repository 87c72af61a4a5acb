// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.members;

import java.util.Arrays;

/**
 * The delay that a call can expect on a direct link. It is the least of the last three round trips,
 * which ignores a short queue or pause, plus the mean wait for TCP to repeat lost packets.
 */
public final class LinkDelay {
  /** The least time after which TCP on Linux sends a lost packet again. */
  public static final long RETRANSMISSION_NANOS = 200_000_000L;

  private static final int SAMPLES = 3;

  /** The loss is a moving mean over about this many probes. */
  private static final int LOSS_PROBES = 32;

  /** A few lost pings in a row stay below this share, and count for nothing. */
  private static final double CHANCE_LOSS = 0.1;

  /** A worse link counts as broken anyway. */
  private static final double MAX_LOSS = 0.9;

  private final long[] roundTrips = new long[SAMPLES];
  private long samples;
  private double loss;

  public void onRoundTrip(long nanos) {
    if (samples == 0) {
      Arrays.fill(roundTrips, nanos);
    }
    roundTrips[(int) (samples++ % SAMPLES)] = nanos;
  }

  /** Records whether the first ping of a probe, or its ack, was lost. */
  public void onProbe(boolean lost) {
    loss = Math.min(MAX_LOSS, loss + ((lost ? 1 : 0) - loss) / LOSS_PROBES);
  }

  /** True if enough samples agree on the delay. */
  public boolean isConfirmed() {
    return samples >= SAMPLES;
  }

  /** Returns the expected round trip; 0 without samples. */
  public long nanos() {
    long least = Long.MAX_VALUE;
    for (long nanos : roundTrips) {
      least = Math.min(least, nanos);
    }
    double lost = Math.max(0, loss - CHANCE_LOSS);
    return least + (long) ((least + RETRANSMISSION_NANOS) * lost / (1 - loss));
  }
}
