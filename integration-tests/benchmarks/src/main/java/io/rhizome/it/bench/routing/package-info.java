// SPDX-License-Identifier: Apache-2.0
/**
 * {@code deploy/bench routing} runs each simulated routing experiment in its own JVM, compares the
 * simulation with real nodes, and checks the figures against their thresholds.
 *
 * <p>Start reading at {@link io.rhizome.it.bench.routing.RoutingBench}.
 */
@NullMarked
package io.rhizome.it.bench.routing;

import org.jspecify.annotations.NullMarked;
