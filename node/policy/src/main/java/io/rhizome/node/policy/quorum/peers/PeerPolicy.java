// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum.peers;

import io.rhizome.gossip.NodeId;
import java.util.SortedSet;

/**
 * A peer's view of policy.
 *
 * @param voters the voters that the peer knows
 * @param version the peer's newest policy version
 */
public record PeerPolicy(SortedSet<NodeId> voters, long version) {}
