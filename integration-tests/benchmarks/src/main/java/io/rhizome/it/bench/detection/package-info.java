// SPDX-License-Identifier: Apache-2.0
/**
 * Compares the failure detection times of real processes with those of the simulation. Start
 * reading at {@link io.rhizome.it.bench.detection.GossipRealBench}. May depend on the simulator.
 */
@NullMarked
package io.rhizome.it.bench.detection;

import org.jspecify.annotations.NullMarked;
