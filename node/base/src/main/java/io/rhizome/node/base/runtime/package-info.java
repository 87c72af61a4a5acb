// SPDX-License-Identifier: Apache-2.0
/**
 * The clocks, randomness, timers, threads and shutdown of a node. Depends on no other package of
 * the daemon. Start reading at {@code NodeRuntime}.
 *
 * <p>{@code docs/design/threads.md} says which timer suits which work, and what it costs an idle
 * node.
 */
@NullMarked
package io.rhizome.node.base.runtime;

import org.jspecify.annotations.NullMarked;
