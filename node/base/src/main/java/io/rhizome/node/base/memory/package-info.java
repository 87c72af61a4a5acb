// SPDX-License-Identifier: Apache-2.0
/**
 * The budget for the memory that calls in flight take, and the gRPC hooks that charge it. Start
 * reading at {@link io.rhizome.node.base.memory.InFlightBytes}. {@link
 * io.rhizome.node.base.memory.MemoryReclaimer} gives a node's free memory back. Of the daemon, the
 * package depends only on {@code runtime}.
 */
@NullMarked
package io.rhizome.node.base.memory;

import org.jspecify.annotations.NullMarked;
