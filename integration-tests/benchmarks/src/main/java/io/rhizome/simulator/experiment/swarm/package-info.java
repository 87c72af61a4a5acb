// SPDX-License-Identifier: Apache-2.0
/**
 * Copies a file to many nodes with the state machines of {@code io.rhizome.store.swarm}, in virtual
 * time. Start reading at {@link io.rhizome.simulator.experiment.swarm.SwarmExperiment}.
 */
@NullMarked
package io.rhizome.simulator.experiment.swarm;

import org.jspecify.annotations.NullMarked;
