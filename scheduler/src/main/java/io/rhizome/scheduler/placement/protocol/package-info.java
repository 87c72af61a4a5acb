// SPDX-License-Identifier: Apache-2.0
/**
 * The protocol that carries out the plans of {@code placement}. Start with its two sides, {@link
 * io.rhizome.scheduler.placement.protocol.PlacementAgent} and {@link
 * io.rhizome.scheduler.placement.protocol.ShardOwner}. Has no threads, clocks or IO.
 *
 * <p>Models hash into four shards. Once a round, each node sends the owners of the shards a report
 * of its resources, copies and demand, of at most 1 MiB. The answer carries the node's intents: the
 * loads and unloads that it is to perform. Gossip carries none of this, and without a Placement
 * nothing is sent. An idle node leaves its last report standing; see {@code QuietRounds}. If a site
 * has a power budget, one node owns all shards, so that two owners cannot spend the same budget.
 * {@code PlacementTiming} has the intervals.
 */
@NullMarked
package io.rhizome.scheduler.placement.protocol;

import org.jspecify.annotations.NullMarked;
