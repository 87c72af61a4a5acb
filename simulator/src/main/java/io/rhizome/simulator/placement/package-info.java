// SPDX-License-Identifier: Apache-2.0
/**
 * Placement under virtual time. Gossip, the planner, its protocol, cache eviction and the router
 * are the shipped classes; disks, engines and the transport of reports are modelled.
 *
 * <p>Start with {@link io.rhizome.simulator.placement.SimPlacementDriver}. Depends on the
 * simulator, gossip and the scheduler.
 */
@NullMarked
package io.rhizome.simulator.placement;

import org.jspecify.annotations.NullMarked;
