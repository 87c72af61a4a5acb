// SPDX-License-Identifier: Apache-2.0
/** Compares the sites that the simulator's planner chooses with those of an exhaustive search. */
@NullMarked
package io.rhizome.simulator.experiment.plan;

import org.jspecify.annotations.NullMarked;
