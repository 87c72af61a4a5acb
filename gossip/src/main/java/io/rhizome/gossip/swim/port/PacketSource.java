// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.port;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;

/**
 * The origin of a packet.
 *
 * @param id the sender; any holder of the mesh key can forge the id of one that has no pair keys
 * @param address the source address, used for replies
 * @param link the transport, used for replies
 */
public record PacketSource(NodeId id, Endpoint address, Link link) {
  /** The transports between members. */
  public enum Link {
    /** Sealed UDP: may be lost, reordered, duplicated. */
    DATAGRAM,
    /**
     * A stream that one of the two opened: in order and without loss while it lasts, and the only
     * way to a member whose UDP is blocked or that can only dial out.
     */
    STREAM
  }
}
