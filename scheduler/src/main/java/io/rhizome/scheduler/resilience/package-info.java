// SPDX-License-Identifier: Apache-2.0
/**
 * Protection against cascading failures: retry budgets, adaptive time-outs and outlier ejection.
 * All requests of a node share this state, and time is passed in. Depends on the JDK and the value
 * types of gossip. Start with {@link io.rhizome.scheduler.resilience.Budget}.
 */
@NullMarked
package io.rhizome.scheduler.resilience;

import org.jspecify.annotations.NullMarked;
