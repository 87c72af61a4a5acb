// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import io.rhizome.gossip.NodeId;
import java.util.List;

/**
 * A node that may have chunks of a file, as this node sees it.
 *
 * @param site its site; empty if it has none, which makes it a site of its own
 * @param price the price of the link to it, in any unit; 0 if the link is free
 * @param holder true if it advertises a model that contains the file
 * @param relays the nodes between this node and the peer, in a mesh whose nodes do not all reach
 *     each other
 */
public record SwarmPeer(NodeId id, String site, double price, boolean holder, List<NodeId> relays) {
  /** Describes a peer that is reached directly. */
  public SwarmPeer(NodeId id, String site, double price, boolean holder) {
    this(id, site, price, holder, List.of());
  }

  /** True if no uplink lies between this peer and the nodes of a site. */
  public boolean isIn(String other) {
    return !site.isEmpty() && site.equals(other);
  }

  /** Names the uplink that this peer is behind. */
  String uplink() {
    return site.isEmpty() ? id.toString() : site;
  }
}
