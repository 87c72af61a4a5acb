// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip;

import java.util.List;

/**
 * What a member advertises about relays.
 *
 * @param relays the members to which it keeps streams open because it can only dial out; empty if
 *     peers can connect to it
 */
public record Relaying(List<NodeId> relays) {
  /** A member to which peers can connect. */
  public static final Relaying NONE = new Relaying(List.of());

  public Relaying {
    relays = List.copyOf(relays);
  }

  /** True if other sites cannot connect to the member, for example because of a NAT. */
  public boolean dialsOutOnly() {
    return !relays.isEmpty();
  }
}
