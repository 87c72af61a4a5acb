// SPDX-License-Identifier: Apache-2.0
/**
 * Lets a program outside the simulator make the routing decisions of a run. Depends on the
 * scheduler and on both kinds of simulated mesh, and does no IO itself.
 *
 * <p>Start reading at {@link io.rhizome.simulator.agent.Agent}.
 */
@NullMarked
package io.rhizome.simulator.agent;

import org.jspecify.annotations.NullMarked;
