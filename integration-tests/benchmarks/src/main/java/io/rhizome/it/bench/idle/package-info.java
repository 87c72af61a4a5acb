// SPDX-License-Identifier: Apache-2.0
/**
 * The benchmark {@code idle}: the cost of a node without work, beside the last release.
 *
 * <p>Start reading at {@link io.rhizome.it.bench.idle.IdleBench}.
 */
@NullMarked
package io.rhizome.it.bench.idle;

import org.jspecify.annotations.NullMarked;
