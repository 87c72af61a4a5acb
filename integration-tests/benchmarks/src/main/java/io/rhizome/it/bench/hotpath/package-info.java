// SPDX-License-Identifier: Apache-2.0
/**
 * Measures the cost of the hot paths: a hop beside a plain {@code Proxy}, and this build beside the
 * last release. Start reading at {@link io.rhizome.it.bench.hotpath.HopBench}.
 */
@NullMarked
package io.rhizome.it.bench.hotpath;

import org.jspecify.annotations.NullMarked;
