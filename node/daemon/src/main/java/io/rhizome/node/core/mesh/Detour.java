// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh;

import io.rhizome.gossip.NodeId;

/**
 * A peer to which calls pass through a relay, because the direct path failed its check.
 *
 * @param lastedNanos the time since the direct path was given up
 */
public record Detour(NodeId peer, NodeId relay, long lastedNanos) {}
