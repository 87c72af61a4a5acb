// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.paths;

import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.List;

/**
 * The nodes that a call passes. Its caller chooses them all, so no loop can form.
 *
 * @param relays the nodes between the caller and the peer, in order
 */
public record RelayPath(List<NodeId> relays, NodeId peer) {
  /** Bounds the sockets that one connection takes, and the time to open it. */
  public static final int MAX_LINKS = 8;

  public RelayPath {
    relays = List.copyOf(relays);
  }

  public static RelayPath direct(NodeId peer) {
    return new RelayPath(List.of(), peer);
  }

  public boolean isDirect() {
    return relays.isEmpty();
  }

  /** Returns the relays, followed by the peer. */
  public List<NodeId> nodes() {
    List<NodeId> nodes = new ArrayList<>(relays);
    nodes.add(peer);
    return nodes;
  }
}
