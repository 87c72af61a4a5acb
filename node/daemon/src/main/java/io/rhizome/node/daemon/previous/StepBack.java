// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.previous;

import java.util.function.BooleanSupplier;

/**
 * The work that release 0.6 would lose, and for which a node waits before it goes back.
 *
 * @param keepsJobs true if 0.6 would let all jobs run to their end; does not block
 * @param hasEmptyQueues true if no pipeline has queued messages; does not block
 * @param sealsQueues the same, but the queues then stay empty until the node has stopped; blocks
 */
public record StepBack(
    BooleanSupplier keepsJobs, BooleanSupplier hasEmptyQueues, BooleanSupplier sealsQueues) {}
