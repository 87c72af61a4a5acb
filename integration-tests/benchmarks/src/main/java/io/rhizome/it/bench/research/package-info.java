// SPDX-License-Identifier: Apache-2.0
/**
 * The benchmark {@code research}: mesh scenarios against real nodes, on public data, and as a
 * comparison of hub, hierarchy and mesh. Start reading at {@link
 * io.rhizome.it.bench.research.ResearchBench}.
 */
@NullMarked
package io.rhizome.it.bench.research;

import org.jspecify.annotations.NullMarked;
