// SPDX-License-Identifier: Apache-2.0
/**
 * Nodes are stopped, something changes, and they are started with no further command. Runs on the
 * wide-area test bed. Start reading at {@link io.rhizome.it.bench.comeback.ComebackIT}.
 */
@NullMarked
package io.rhizome.it.bench.comeback;

import org.jspecify.annotations.NullMarked;
