// SPDX-License-Identifier: Apache-2.0
/**
 * Measures the time and allocation of a routing decision, as part of {@code deploy/bench hop}.
 * Start reading at {@link io.rhizome.it.bench.decision.DecisionCost}.
 */
@NullMarked
package io.rhizome.it.bench.decision;

import org.jspecify.annotations.NullMarked;
