// SPDX-License-Identifier: Apache-2.0
/**
 * The executor of a node: loaded models, shared calls, requests in parts, and memory. Start at
 * {@link io.rhizome.node.executor.local.LocalExecutor}. Depends on {@code backend}, {@code cores},
 * {@code steps}, {@code tasks} and {@code devices}.
 */
@NullMarked
package io.rhizome.node.executor.local;

import org.jspecify.annotations.NullMarked;
