// SPDX-License-Identifier: Apache-2.0
/**
 * {@code deploy/bench swarm}: how fast models spread, and what that costs the links.
 *
 * <p>Depends on {@code io.rhizome.it.bench.wan} and the simulator. Start reading at {@link
 * io.rhizome.it.bench.swarm.SwarmBench}.
 */
@NullMarked
package io.rhizome.it.bench.swarm;

import org.jspecify.annotations.NullMarked;
