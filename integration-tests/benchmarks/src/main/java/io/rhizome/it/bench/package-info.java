// SPDX-License-Identifier: Apache-2.0
/**
 * The benchmarks. Each prints its method, runs on real processes or in the simulator, prints a
 * table and writes its figures to a file. Full runs are published in {@code
 * integration-tests/results}.
 *
 * <p>Start reading at {@link io.rhizome.it.bench.Bench}.
 */
@NullMarked
package io.rhizome.it.bench;

import org.jspecify.annotations.NullMarked;
