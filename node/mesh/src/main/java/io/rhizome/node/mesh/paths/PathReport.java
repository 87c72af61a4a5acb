// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.outbound.Tunnels;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The path that calls to a peer take, and the reason for it.
 *
 * @param rejected the best direct path that has failed; null if none has
 * @param fault the fault of {@code rejected}, or else of {@code path}; null if there is none
 * @param lastedNanos the time for which the peer has been in this state, unless that is {@code
 *     USUAL}
 */
public record PathReport(
    PeerPath path,
    State state,
    @Nullable PeerPath rejected,
    @Nullable PathFault fault,
    long lastedNanos) {
  /** How well a peer is reached. */
  public enum State {
    /** Calls take a direct path, a faster path, or a relay to a peer that can only dial out. */
    USUAL,
    /** The direct paths are broken, and calls go around them. */
    DETOUR,
    /** Connections on the preferred path open, and then stall. */
    STALLED,
    /** No path is known to work. */
    BLOCKED
  }

  /** Describes the path for an operator, as in {@code via node-2, node-3}. */
  public String describePath(MembershipView view, Tunnels tunnels) {
    Endpoint address = path.address();
    if (address != null) {
      return (tunnels.isTunnelled(address) ? "proxy to " : "direct to ") + address;
    }
    List<NodeId> relays = path.relays(view.self());
    return relays.isEmpty() ? "dialled by the peer" : "via " + PeerPaths.namesOf(view, relays);
  }

  /** Says why calls take this path; empty if it is the peer's only address, and has no fault. */
  public String describeReason(MembershipView view) {
    Member peer = view.members().get(path.peer());
    if (peer == null) {
      return "";
    }
    String failure =
        fault == null
            ? ""
            : (rejected == null ? "the relay" : rejected.address()) + " " + fault.text();
    if (state == State.BLOCKED) {
      return "no path works: " + failure;
    }
    if (!path.isDirect() && peer.relaying().dialsOutOnly()) {
      return "the peer can only dial out";
    }
    if (!failure.isEmpty()) {
      return failure;
    }
    if (!path.isDirect()) {
      return state == State.USUAL ? "faster than the direct link" : "no direct link works";
    }
    int addresses = MemberAddresses.mesh(peer.state()).size();
    if (addresses == 1) {
      return "";
    }
    return (peer.state().mesh().equals(path.address()) ? "the first of " : "the fastest of ")
        + addresses
        + " addresses";
  }
}
