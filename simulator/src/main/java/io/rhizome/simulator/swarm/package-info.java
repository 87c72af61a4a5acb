// SPDX-License-Identifier: Apache-2.0
/**
 * Drives the state machines of {@code io.rhizome.store.swarm}, in virtual time. Start reading at
 * {@link io.rhizome.simulator.swarm.SwarmMember}.
 */
@NullMarked
package io.rhizome.simulator.swarm;

import org.jspecify.annotations.NullMarked;
