// SPDX-License-Identifier: Apache-2.0
/**
 * Hands out a node's cores to the parts of requests. Start reading at {@code CoreQueue}, which
 * decides, and then at {@link io.rhizome.node.executor.cores.Workers}, which owns the threads. Uses
 * only the executor's ports.
 */
@NullMarked
package io.rhizome.node.executor.cores;

import org.jspecify.annotations.NullMarked;
