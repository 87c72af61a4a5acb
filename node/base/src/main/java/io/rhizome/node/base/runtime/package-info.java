// SPDX-License-Identifier: Apache-2.0
/**
 * The clocks, randomness, timers, threads and shutdown of a node. Depends on no other package of
 * the daemon. Start reading at {@code NodeRuntime}.
 *
 * <p>Code gets time, randomness and threads from its caller, so that a seed repeats a simulated run
 * exactly. {@code CoreRules} checks that for the state machines, and {@code ArchitectureTest} for
 * the daemon. Keys, nonces and relay tickets use a {@code SecureRandom} of their own. The executor
 * and the stores of policy and jobs have their own ports.
 *
 * <p>An idle node sleeps, so choose the cheapest timer that suits the work:
 *
 * <ul>
 *   <li>Work that an event starts uses {@code rounds}. That costs nothing without work, and runs
 *       every tenth round while nothing is due. A change that raises no event, such as that of free
 *       memory, may therefore go unnoticed for ten intervals.
 *   <li>A check that no event announces uses {@code every}. All tasks whose periods are whole
 *       seconds cost two wake-ups a second together, and {@code serialScheduler} shares these. A
 *       task that blocks delays the others, by 1.5 s at most.
 *   <li>Calls that block use {@code blockingPool} or {@code callbackPool}, and time-outs use {@code
 *       orTimeout}, {@code delayed} or an event loop's timers. These cost an idle node nothing.
 * </ul>
 *
 * <p>A shared thread ends after 10 s without work, and a thread of the executor after 20 s.
 */
@NullMarked
package io.rhizome.node.base.runtime;

import org.jspecify.annotations.NullMarked;
