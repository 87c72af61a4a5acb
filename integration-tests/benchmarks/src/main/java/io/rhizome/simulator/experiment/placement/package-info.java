// SPDX-License-Identifier: Apache-2.0
/**
 * The experiments of the benchmark {@code placement}, on the nodes of the simulator's mesh
 * scenarios. Start reading at {@link io.rhizome.simulator.experiment.placement.PlacementCatalogue}.
 */
@NullMarked
package io.rhizome.simulator.experiment.placement;

import org.jspecify.annotations.NullMarked;
