// SPDX-License-Identifier: Apache-2.0
/**
 * The clock and the event queue of every world in virtual time: the simulator, the storms, and the
 * tests of state machines. They are in this module because it is the lowest whose tests need them.
 * Depends on the JDK. Start with {@link io.rhizome.scheduler.time.EventQueue}.
 */
@NullMarked
package io.rhizome.scheduler.time;

import org.jspecify.annotations.NullMarked;
