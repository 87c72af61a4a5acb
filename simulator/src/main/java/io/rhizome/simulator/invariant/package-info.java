// SPDX-License-Identifier: Apache-2.0
/**
 * The safety and liveness properties of a simulated mesh. May depend on the simulator and gossip's
 * value types.
 *
 * <p>Start reading at {@link io.rhizome.simulator.invariant.InvariantChecker}.
 */
@NullMarked
package io.rhizome.simulator.invariant;

import org.jspecify.annotations.NullMarked;
