// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.download;

import io.rhizome.store.swarm.RateCap;
import java.util.function.BooleanSupplier;

/**
 * The limits and records that all transfers of a node share, for models that are not in its store.
 *
 * @param peers applies the Routes and the prices of links
 * @param cap {@code transfer.maxRate}
 * @param requestsWait tells whether inference requests are queued on this node
 */
public record SharedTransfers(
    TransferPeers peers, RateCap cap, TransferCounters counters, BooleanSupplier requestsWait) {}
