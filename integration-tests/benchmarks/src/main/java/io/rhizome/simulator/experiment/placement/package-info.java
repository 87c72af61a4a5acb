// SPDX-License-Identifier: Apache-2.0
/**
 * The experiments of the benchmark {@code placement}. Gossip, the planner, its protocol, cache
 * eviction and the router are the shipped classes; disks, engines and the transport of reports are
 * modelled. Start reading at {@link io.rhizome.simulator.experiment.placement.PlacementCatalogue}.
 */
@NullMarked
package io.rhizome.simulator.experiment.placement;

import org.jspecify.annotations.NullMarked;
