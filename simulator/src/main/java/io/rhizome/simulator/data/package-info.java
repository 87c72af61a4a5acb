// SPDX-License-Identifier: Apache-2.0
/**
 * Measurements that researchers bring: latencies, positions and recorded requests. The package has
 * only values; {@code cli.input} reads their files.
 */
@NullMarked
package io.rhizome.simulator.data;

import org.jspecify.annotations.NullMarked;
