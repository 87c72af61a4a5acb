// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.paths.RelayPath;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A path to a peer: one of its addresses, or a circuit through a first hop.
 *
 * @param firstHop the peer if the path is direct; this node if the peer opens the connection;
 *     otherwise a relay
 * @param address the address of a direct path; null for a circuit
 * @param onward the relays after the first hop, in order
 */
public record PeerPath(
    NodeId peer, NodeId firstHop, @Nullable Endpoint address, List<NodeId> onward) {
  public PeerPath(NodeId peer, NodeId firstHop, @Nullable Endpoint address) {
    this(peer, firstHop, address, List.of());
  }

  /**
   * Returns the circuit along a path. It begins at this node if the first relay can only dial out.
   */
  static PeerPath along(MembershipView view, RelayPath relayPath) {
    List<NodeId> relays = relayPath.relays();
    return PeerPaths.canDial(view, relays.get(0))
        ? new PeerPath(relayPath.peer(), relays.get(0), null, relays.subList(1, relays.size()))
        : new PeerPath(relayPath.peer(), view.self(), null, relays);
  }

  /** Returns the third nodes on the path, in order. */
  public List<NodeId> relays(NodeId self) {
    return isDirect() || firstHop.equals(self)
        ? onward
        : Stream.concat(Stream.of(firstHop), onward.stream()).toList();
  }

  public static PeerPath direct(NodeId peer, Endpoint address) {
    return new PeerPath(peer, peer, address);
  }

  public static PeerPath through(NodeId peer, NodeId firstHop) {
    return new PeerPath(peer, firstHop, null);
  }

  /** True if both paths begin at the same node, unless they name two of its addresses. */
  public boolean sharesFirstLink(PeerPath other) {
    return (isDirect() && other.isDirect()) ? equals(other) : firstHop.equals(other.firstHop);
  }

  public boolean isDirect() {
    return address != null;
  }
}
