// SPDX-License-Identifier: Apache-2.0
/**
 * Runs {@link io.rhizome.scheduler.placement} on a real node.
 *
 * <p>Start with {@link io.rhizome.node.models.placement.PlacementDriver}, which owns the thread.
 * {@link io.rhizome.node.models.placement.PlacementDocuments} turns policy into rules, and {@link
 * io.rhizome.node.models.placement.PlacementFacts} supplies measurements. Depends on sites, models
 * and serving. {@link io.rhizome.node.models.placement.PlacementFeature} plugs it into the node.
 *
 * <p>A placement: {@code PlacementDriver} -> {@code PlacementAgent} -> the shard owner's {@code
 * PlacementPeerService} -> its {@code ShardOwner} -> {@code PlacementPlanner}; back at the node,
 * {@code IntentRunner} -> {@code LocalReplicas} -> {@code Models}.
 */
@NullMarked
package io.rhizome.node.models.placement;

import org.jspecify.annotations.NullMarked;
