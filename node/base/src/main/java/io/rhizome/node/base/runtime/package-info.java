// SPDX-License-Identifier: Apache-2.0
/**
 * The clocks, randomness, timers, threads and shutdown of a node. Depends on no other package of
 * the daemon. Start reading at {@code NodeRuntime}.
 */
@NullMarked
package io.rhizome.node.base.runtime;

import org.jspecify.annotations.NullMarked;
