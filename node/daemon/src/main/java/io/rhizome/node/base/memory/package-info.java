// SPDX-License-Identifier: Apache-2.0
/**
 * The budget for the memory that calls in flight take, and the gRPC hooks that charge it. Depends
 * only on {@code runtime}. Start reading at {@link io.rhizome.node.base.memory.InFlightBytes}.
 */
@NullMarked
package io.rhizome.node.base.memory;

import org.jspecify.annotations.NullMarked;
