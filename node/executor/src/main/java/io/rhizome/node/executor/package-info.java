// SPDX-License-Identifier: Apache-2.0
/**
 * The port {@link io.rhizome.node.executor.Executor}, with its tensors and errors; start reading
 * there. The package {@code local} implements it with the runtimes in {@code backend}. Only this
 * module uses DJL.
 */
@NullMarked
package io.rhizome.node.executor;

import org.jspecify.annotations.NullMarked;
