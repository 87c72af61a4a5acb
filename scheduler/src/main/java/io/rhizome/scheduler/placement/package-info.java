// SPDX-License-Identifier: Apache-2.0
/**
 * Decides which nodes hold a model.
 *
 * <p>Start with {@link io.rhizome.scheduler.placement.PlacementPlanner}, the pure decision. The
 * package {@code protocol} carries it out. {@link io.rhizome.scheduler.storage.CacheEviction} makes
 * room on a single node.
 *
 * <p>Depends on the scheduler and on gossip's value types. Has no threads, clocks or IO.
 *
 * <p>The choice of a standby: {@code PlacementPlanner} -> {@code ServedVersions} -> {@code
 * ReplicaSearch} -> {@code StandbySearch}.
 */
@NullMarked
package io.rhizome.scheduler.placement;

import org.jspecify.annotations.NullMarked;
