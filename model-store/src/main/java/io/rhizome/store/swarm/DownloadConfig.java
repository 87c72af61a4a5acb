// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

/**
 * The limits of one download.
 *
 * @param maxPerPeer concurrent chunk requests per peer, at least 1
 * @param maxInFlight concurrent chunk requests in total, at least 1
 * @param stallNanos the time-out of a chunk request
 * @param restNanos the back-off after a peer's first failure; doubles with each further failure
 * @param maxFailures consecutive failures after which a peer is banned, at least 1
 */
public record DownloadConfig(
    int maxPerPeer, int maxInFlight, long stallNanos, long restNanos, int maxFailures) {
  public DownloadConfig {
    if (maxPerPeer < 1 || maxInFlight < 1 || maxFailures < 1) {
      throw new IllegalArgumentException(
          "maxPerPeer, maxInFlight and maxFailures must be at least 1");
    }
    if (stallNanos < 1 || restNanos < 1) {
      throw new IllegalArgumentException("stallNanos and restNanos must be at least 1");
    }
  }
}
