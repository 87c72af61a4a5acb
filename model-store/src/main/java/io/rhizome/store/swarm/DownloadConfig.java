// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

/**
 * The limits of one download.
 *
 * @param maxBytesInFlight the bytes that may be requested or await verification at once
 * @param stallNanos the time after which a peer that sends nothing loses its requests; a tenth of
 *     it on a fast link if another peer has the chunks
 * @param restNanos the back-off after a peer's first failure; doubles with each further failure
 * @param maxRefusals consecutive refusals after which a peer is banned
 * @param patienceNanos the time without progress after which the download fails
 */
public record DownloadConfig(
    long maxBytesInFlight, long stallNanos, long restNanos, int maxRefusals, long patienceNanos) {
  /** The limits of a node. */
  public static final DownloadConfig DEFAULT = stallingAfter(30_000_000_000L);

  public DownloadConfig {
    if (maxBytesInFlight < 1 || maxRefusals < 1) {
      throw new IllegalArgumentException("maxBytesInFlight and maxRefusals must be at least 1");
    }
    if (stallNanos < 1 || restNanos < 1 || patienceNanos < 1) {
      throw new IllegalArgumentException(
          "stallNanos, restNanos and patienceNanos must be at least 1");
    }
  }

  /** The usual limits with another time-out. The download waits out three of them. */
  public static DownloadConfig stallingAfter(long stallNanos) {
    return new DownloadConfig(16L << 20, stallNanos, 100_000_000L, 5, 3 * stallNanos);
  }
}
