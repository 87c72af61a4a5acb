// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator;

import java.time.Duration;
import java.util.SplittableRandom;
import java.util.function.LongUnaryOperator;

/**
 * The link that the hosts of one site share. It counts IP bytes as a carrier would, including those
 * of packets that it then loses. A new uplink has no delay, loss or limit.
 */
public final class SimUplink {
  private long delayNanos;
  private long bitsPerSecond;
  private long queueNanos;
  private double loss;
  private LongUnaryOperator backlog = now -> 0;
  private final long[] freeNanos = new long[2];
  private long bytes;

  /** Sets the one-way delay. */
  public void delay(Duration oneWay) {
    delayNanos = oneWay.toNanos();
  }

  /** Limits each direction, and drops packets that would wait longer than {@code queue}. */
  public void bandwidth(long bitsPerSecond, Duration queue) {
    this.bitsPerSecond = bitsPerSecond;
    this.queueNanos = queue.toNanos();
  }

  /** Sets the loss in each direction; 1 for an outage. */
  public void loss(double share) {
    loss = share;
  }

  /** Sets the wait that other traffic causes in each queue, as a function of the time. */
  public void backlog(LongUnaryOperator nanosAt) {
    backlog = nanosAt;
  }

  /** Returns the bytes offered so far, in both directions together. */
  public long bytes() {
    return bytes;
  }

  /** Returns the delay of a packet, or {@link SimNetwork#LOST}. */
  long cross(long now, boolean outbound, int size, SplittableRandom random) {
    bytes += size;
    if (loss > 0 && random.nextDouble() < loss) {
      return SimNetwork.LOST;
    }
    if (bitsPerSecond == 0) {
      return delayNanos;
    }
    int direction = outbound ? 0 : 1;
    long own = Math.max(0, freeNanos[direction] - now);
    long waiting = own + backlog.applyAsLong(now);
    if (waiting > queueNanos) {
      return SimNetwork.LOST;
    }
    long serial = size * 8_000_000_000L / bitsPerSecond;
    freeNanos[direction] = now + own + serial;
    return waiting + serial + delayNanos;
  }
}
