// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import org.jspecify.annotations.Nullable;

/**
 * A way to a peer: one of its addresses, or a circuit through a first hop.
 *
 * @param firstHop the peer if the path is direct; this node if the peer opens the connection;
 *     otherwise a relay
 * @param address the address of a direct path; null for a circuit
 */
public record PeerPath(NodeId peer, NodeId firstHop, @Nullable Endpoint address) {
  public static PeerPath direct(NodeId peer, Endpoint address) {
    return new PeerPath(peer, peer, address);
  }

  static PeerPath through(NodeId peer, NodeId firstHop) {
    return new PeerPath(peer, firstHop, null);
  }

  /** True if both paths begin at the same node, unless they name two of its addresses. */
  boolean sharesFirstLink(PeerPath other) {
    return (isDirect() && other.isDirect()) ? equals(other) : firstHop.equals(other.firstHop);
  }

  public boolean isDirect() {
    return address != null;
  }
}
