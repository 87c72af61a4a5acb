// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.swim.records;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Relaying;
import java.util.List;

/**
 * The content of an alive record: a member's addresses and protocol versions.
 *
 * @param mesh the address for peers
 * @param api the address for clients
 * @param relays up to {@link #MAX_RELAYS} members to which the owner keeps streams open because it
 *     can only dial out or its UDP is blocked; empty if it is directly reachable
 * @param protocolMin the oldest supported gossip protocol, 1 to 255
 * @param protocolMax the newest supported gossip protocol, {@code protocolMin} to 255
 */
public record Contact(
    Endpoint mesh, Endpoint api, List<NodeId> relays, int protocolMin, int protocolMax) {
  public static final int MAX_RELAYS = 3;

  public Contact {
    relays = List.copyOf(relays);
    if (relays.size() > MAX_RELAYS) {
      throw new IllegalArgumentException("a member has at most 3 relays: " + relays.size());
    }
    if (protocolMin < 1 || protocolMax < protocolMin || protocolMax > 255) {
      throw new IllegalArgumentException(
          "protocol range must lie in 1 to 255: " + protocolMin + " to " + protocolMax);
    }
  }

  public Relaying relaying() {
    return new Relaying(relays);
  }
}
