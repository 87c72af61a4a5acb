// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.coordinate;

/**
 * A round-trip time estimated from coordinates.
 *
 * @param rttNanos the estimate, above 0
 * @param errorNanos the typical absolute error; may exceed the estimate until both coordinates
 *     converge
 */
public record RttEstimate(long rttNanos, long errorNanos) {}
