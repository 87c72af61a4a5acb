// SPDX-License-Identifier: Apache-2.0
/**
 * The invariants that storms check, both those in virtual time and those of real processes. Each
 * kind of storm has its own driver, which observes the nodes and knows what its faults excuse. The
 * verdicts are made here. Depends on nothing. Start reading at {@link
 * io.rhizome.simulator.invariants.Invariant}.
 */
@NullMarked
package io.rhizome.simulator.invariants;

import org.jspecify.annotations.NullMarked;
