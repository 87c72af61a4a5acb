// SPDX-License-Identifier: Apache-2.0
/**
 * Admits the requests for one model of an engine, and notices if they make no progress. Uses {@code
 * probe} for the health of the engine. Start reading at {@link
 * io.rhizome.node.engines.queue.EngineQueue}.
 */
@NullMarked
package io.rhizome.node.engines.queue;

import org.jspecify.annotations.NullMarked;
