// SPDX-License-Identifier: Apache-2.0
/**
 * The experiments of the benchmark {@code routing}, on the simulator's {@code RoutingMesh}. Start
 * reading at {@link io.rhizome.simulator.experiment.routing.RoutingCatalogue}.
 */
@NullMarked
package io.rhizome.simulator.experiment.routing;

import org.jspecify.annotations.NullMarked;
