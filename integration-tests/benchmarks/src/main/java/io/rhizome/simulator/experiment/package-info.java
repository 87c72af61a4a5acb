// SPDX-License-Identifier: Apache-2.0
/**
 * Experiments that run the production gossip classes under virtual time and injected faults. An
 * experiment only measures; its caller compares the readings with targets.
 *
 * <p>Start reading at {@link io.rhizome.simulator.experiment.Experiment}, then {@link
 * io.rhizome.simulator.experiment.Population}. May depend on the simulator and its dependencies.
 */
@NullMarked
package io.rhizome.simulator.experiment;

import org.jspecify.annotations.NullMarked;
