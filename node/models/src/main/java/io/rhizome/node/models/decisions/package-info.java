// SPDX-License-Identifier: Apache-2.0
/**
 * Keeps what the names of models stand for: a version, or an engine's weights. It needs no clock
 * and no majority.
 *
 * <p>Start at {@link io.rhizome.node.models.decisions.DecisionRegister}, which merges decisions.
 * {@code DecisionExchange} spreads them, and {@code Decisions} keeps them on disk.
 */
@NullMarked
package io.rhizome.node.models.decisions;

import org.jspecify.annotations.NullMarked;
