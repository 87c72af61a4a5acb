// SPDX-License-Identifier: Apache-2.0
/**
 * Runs the production routers, dispatch, budgets and admission control under virtual time, with
 * simulated executors, links and clients.
 *
 * <p>Start reading at {@link io.rhizome.simulator.routing.RoutingMesh}, then {@link
 * io.rhizome.simulator.routing.SimulatedRequest}. May depend on the simulator and its dependencies.
 */
@NullMarked
package io.rhizome.simulator.routing;

import org.jspecify.annotations.NullMarked;
