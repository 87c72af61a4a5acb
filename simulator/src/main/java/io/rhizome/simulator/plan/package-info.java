// SPDX-License-Identifier: Apache-2.0
/**
 * Chooses sites for a latency goal or a budget. Depends on nothing else.
 *
 * <p>Start reading at {@link io.rhizome.simulator.plan.SitePlanner}.
 */
@NullMarked
package io.rhizome.simulator.plan;

import org.jspecify.annotations.NullMarked;
