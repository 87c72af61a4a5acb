// SPDX-License-Identifier: Apache-2.0
/**
 * Decides which nodes hold a model.
 *
 * <p>Start with {@link io.rhizome.scheduler.placement.PlacementPlanner}, the pure decision. {@link
 * io.rhizome.scheduler.placement.PlacementAgent} and {@link
 * io.rhizome.scheduler.placement.ShardOwner} are the two sides of the protocol that carries it out.
 * {@link io.rhizome.scheduler.storage.CacheEviction} makes room on a single node.
 *
 * <p>Depends on the scheduler and on gossip's value types. Has no threads, clocks or IO.
 *
 * <p>The choice of a standby: {@code PlacementPlanner} -> {@code ServedVersions} -> {@code
 * ReplicaSearch} -> {@code StandbySearch}.
 *
 * <p>Models hash into four shards. Once a round, each node sends the owners of the shards a report
 * of its resources, copies and demand, of at most 1 MiB. The answer carries the node's intents: the
 * loads and unloads that it is to perform. Gossip carries none of this, and without a Placement
 * nothing is sent. An idle node leaves its last report standing; see {@code QuietRounds}. If a site
 * has a power budget, one node owns all shards, so that two owners cannot spend the same budget.
 * {@code PlacementTiming} has the intervals.
 */
@NullMarked
package io.rhizome.scheduler.placement;

import org.jspecify.annotations.NullMarked;
