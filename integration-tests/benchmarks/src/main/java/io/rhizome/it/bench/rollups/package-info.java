// SPDX-License-Identifier: Apache-2.0
/**
 * The roll-ups of reports and events under virtual time, with the classes that nodes run. Start
 * reading at {@link io.rhizome.it.bench.rollups.RollupSimulation}.
 */
@NullMarked
package io.rhizome.it.bench.rollups;

import org.jspecify.annotations.NullMarked;
