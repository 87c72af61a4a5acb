// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import java.time.Duration;

/**
 * The properties of a site's uplink, which apply to each direction separately.
 *
 * @param delay the one-way delay between the site and the core
 * @param kbit the bandwidth in kbit/s, IP headers included
 * @param queue the longest wait for the link; a packet that would wait longer is dropped
 * @param loss the independent probability that a packet is lost, from 0 to 1
 */
public record WanLink(Duration delay, long kbit, Duration queue, double loss) {
  /** A link without delay that is faster than the relay. */
  public static final WanLink UNSHAPED = ofMillis(0).withKbit(10_000_000);

  public WanLink {
    if (delay.isNegative() || kbit < 1 || queue.isNegative() || !(loss >= 0 && loss <= 1)) {
      throw new IllegalArgumentException(
          "a link needs times of 0 or more, 1 kbit/s or more, and a loss of 0 to 1; got %s, %d, %s, %s"
              .formatted(delay, kbit, queue, loss));
    }
  }

  /** Returns a link with the given one-way delay, 20 Mbit/s, a queue of 100 ms and no loss. */
  public static WanLink ofMillis(long delayMillis) {
    return new WanLink(Duration.ofMillis(delayMillis), 20_000, Duration.ofMillis(100), 0);
  }

  public WanLink withKbit(long kbit) {
    return new WanLink(delay, kbit, queue, loss);
  }

  public WanLink withQueue(Duration queue) {
    return new WanLink(delay, kbit, queue, loss);
  }

  public WanLink withLoss(double loss) {
    return new WanLink(delay, kbit, queue, loss);
  }
}
