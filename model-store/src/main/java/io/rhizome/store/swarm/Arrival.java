// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

/**
 * The circumstances of an answer to a request for a range.
 *
 * @param arrivedAt this node's time before the answer waited for the disk
 * @param peerNanos the peer's monotonic clock when it answered; 0 if it did not say
 * @param requestsWait true if the peer reported queued inference requests
 */
public record Arrival(long arrivedAt, long peerNanos, boolean requestsWait) {}
