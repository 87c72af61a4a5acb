// SPDX-License-Identifier: Apache-2.0
/**
 * Runs the production state machines of many nodes in one process under virtual time. Network
 * delays, losses and cuts derive from one seed, so the same seed gives the same sequence of events.
 *
 * <p>Start reading at {@link io.rhizome.simulator.Simulation}. May depend only on the core modules,
 * the packet codec and packet encryption.
 */
@NullMarked
package io.rhizome.simulator;

import org.jspecify.annotations.NullMarked;
