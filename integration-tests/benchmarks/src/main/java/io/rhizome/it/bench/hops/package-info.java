// SPDX-License-Identifier: Apache-2.0
/**
 * The benchmark of ways over several links. Start reading at {@link
 * io.rhizome.it.bench.hops.HopsBench}.
 */
@NullMarked
package io.rhizome.it.bench.hops;

import org.jspecify.annotations.NullMarked;
