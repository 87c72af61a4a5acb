// SPDX-License-Identifier: Apache-2.0
/**
 * {@code deploy/bench wan}: real nodes in three sites of the wide-area test bed, behind NATs, thin
 * links and priced links, and through outages.
 *
 * <p>Depends on {@code io.rhizome.it.wan}. Start reading at {@link
 * io.rhizome.it.bench.wan.WanBench}.
 */
@NullMarked
package io.rhizome.it.bench.wan;

import org.jspecify.annotations.NullMarked;
