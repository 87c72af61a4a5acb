// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import io.rhizome.gossip.NodeId;

/**
 * A node that may have chunks of a file, as this node sees it.
 *
 * @param site its site; empty if it has none, which makes it a site of its own
 * @param price the price of the link to it, in any unit; 0 if the link is free
 * @param holder true if it advertises a model that contains the file
 */
public record SwarmPeer(NodeId id, String site, double price, boolean holder) {
  /** True if no uplink lies between this peer and the nodes of a site. */
  public boolean isIn(String other) {
    return !site.isEmpty() && site.equals(other);
  }

  /** Names the uplink that this peer is behind. */
  String uplink() {
    return site.isEmpty() ? id.toString() : site;
  }
}
