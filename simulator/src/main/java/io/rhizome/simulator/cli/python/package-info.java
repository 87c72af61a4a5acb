// SPDX-License-Identifier: Apache-2.0
/**
 * Routers in Python: the simulator's side of the resource {@code python/rhizome_sim.py}. Either
 * program may start the other. Depends on {@link io.rhizome.simulator.agent}.
 *
 * <p>Start reading at {@code Messages}.
 */
@NullMarked
package io.rhizome.simulator.cli.python;

import org.jspecify.annotations.NullMarked;
