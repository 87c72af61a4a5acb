// SPDX-License-Identifier: Apache-2.0

/**
 * How a response returns to its sender: the listener, the handle that asks for chunks or cancels,
 * the readers of its events and token counts, and the statistics of its request. Uses no other
 * package of serving. Start reading at {@link io.rhizome.node.serving.response.ResponseListener}.
 */
@NullMarked
package io.rhizome.node.serving.response;

import org.jspecify.annotations.NullMarked;
