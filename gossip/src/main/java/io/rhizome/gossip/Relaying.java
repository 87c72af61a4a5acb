// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip;

import java.util.List;

/**
 * What a member advertises about relays.
 *
 * @param supported true if its release relays connections, and accepts relayed ones
 * @param relays the members to which it keeps streams open because it can only dial out; empty if
 *     peers can connect to it
 * @param ranksDuties true if its release keeps duties off nodes behind a NAT or a priced link
 */
public record Relaying(boolean supported, List<NodeId> relays, boolean ranksDuties) {
  /** A member of release 0.2 or older to which peers can connect. */
  public static final Relaying NONE = new Relaying(false, List.of());

  public Relaying {
    relays = List.copyOf(relays);
  }

  /** Describes a member of release 0.4 or older. */
  public Relaying(boolean supported, List<NodeId> relays) {
    this(supported, relays, false);
  }

  /** True if other sites cannot connect to the member, for example because of a NAT. */
  public boolean dialsOutOnly() {
    return !relays.isEmpty();
  }
}
