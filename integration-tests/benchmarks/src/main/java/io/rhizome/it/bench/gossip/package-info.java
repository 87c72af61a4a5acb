// SPDX-License-Identifier: Apache-2.0
/**
 * {@code deploy/bench gossip} runs each simulated gossip experiment in its own JVM and checks the
 * figures against their thresholds.
 *
 * <p>Start reading at {@link io.rhizome.it.bench.gossip.GossipBench}.
 */
@NullMarked
package io.rhizome.it.bench.gossip;

import org.jspecify.annotations.NullMarked;
