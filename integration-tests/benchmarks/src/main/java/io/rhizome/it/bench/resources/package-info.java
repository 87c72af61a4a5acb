// SPDX-License-Identifier: Apache-2.0
/**
 * Measures and limits the processor time and memory of processes on Linux. Knows no benchmark.
 * Start reading at {@link io.rhizome.it.bench.resources.ProcessCounters}.
 */
@NullMarked
package io.rhizome.it.bench.resources;

import org.jspecify.annotations.NullMarked;
