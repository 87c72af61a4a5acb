// SPDX-License-Identifier: Apache-2.0
/**
 * Keeps what a client has got of a streamed answer, so that another engine can continue it. An
 * entry node and {@code rhizome connect} use the same classes. They do no IO.
 *
 * <p>Start reading at {@link io.rhizome.node.serving.api.continuation.KeptResponse}. After a break
 * it gives the client's request with an {@code ResponseProgress} in it. The node of the next engine
 * does the rest, in {@code engines.continuation}, and sends events that fit the stream as they are.
 */
@NullMarked
package io.rhizome.node.serving.api.continuation;

import org.jspecify.annotations.NullMarked;
