// SPDX-License-Identifier: Apache-2.0
/**
 * Plain SWIM, the baseline for Rhizome's membership protocol. It has no Lifeguard extensions,
 * signatures or confirmation of deaths by several members, and runs only in the simulator.
 *
 * <p>Start reading at {@link io.rhizome.simulator.experiment.plain.PlainSwim}. May depend on the
 * simulation and on gossip's member status.
 */
@NullMarked
package io.rhizome.simulator.experiment.plain;

import org.jspecify.annotations.NullMarked;
