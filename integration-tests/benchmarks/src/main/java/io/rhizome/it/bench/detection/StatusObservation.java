// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.detection;

/**
 * A status change that one node observed for another. Nodes are numbered from 1.
 *
 * @param atNanos the time since the start of the schedule
 * @param observer the observing node
 * @param kind the status change
 * @param subject the node whose status changed
 */
record StatusObservation(long atNanos, int observer, GossipProcess.Kind kind, int subject) {}
