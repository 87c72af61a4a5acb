// SPDX-License-Identifier: Apache-2.0
/**
 * Routers that choose the next hop of each message, for research; real nodes choose whole paths.
 * Start reading at {@link io.rhizome.simulator.hop.NextHopRouter}. {@code HopNetwork} in the
 * package {@code mesh} drives them.
 */
@NullMarked
package io.rhizome.simulator.hop;

import org.jspecify.annotations.NullMarked;
