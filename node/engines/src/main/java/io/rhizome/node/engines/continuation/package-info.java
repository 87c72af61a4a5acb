// SPDX-License-Identifier: Apache-2.0
/**
 * Lets an engine of this node continue an answer that another engine began. The request comes from
 * {@code serving.api.continuation}.
 *
 * <p>Start reading at {@link io.rhizome.node.engines.continuation.ContinuedCall}. It asks {@code
 * TurnProbes} whether the engine continues a turn, sends the request that {@code Prefill} writes,
 * and passes the events through a {@code Seam}. The last two do no IO.
 */
@NullMarked
package io.rhizome.node.engines.continuation;

import org.jspecify.annotations.NullMarked;
