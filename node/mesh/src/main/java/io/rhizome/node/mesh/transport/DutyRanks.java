// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import java.util.function.Supplier;

/**
 * Ranks nodes for the duties that serve other sites, such as planning placement and summing a
 * region. The ranks follow from gossip and policy alone, so all nodes find the same. Thread-safe;
 * does not block.
 */
public final class DutyRanks {
  /** The rank of a node that peers can dial, at a site without a priced link. */
  public static final int WELL_CONNECTED = 0;

  private static final int DIALS_OUT_ONLY = 1;
  private static final int PRICED = 2;

  private final LinkProfiles links;
  private final Supplier<MembershipView> membership;

  public DutyRanks(LinkProfiles links, Supplier<MembershipView> membership) {
    this.links = links;
    this.membership = membership;
  }

  /** A node with a higher rank gets a duty only if none with a lower one is in reach. */
  public int of(NodeId node) {
    if (links.prices().isPricedSite(links.traffic().siteOf(node))) {
      return PRICED;
    }
    return links.dialsOutOnly(node) ? DIALS_OUT_ONLY : WELL_CONNECTED;
  }

  /**
   * True for a node of another leaf that this node, at a leaf, does not follow. It need not be
   * away.
   */
  public boolean isOutOfSight(NodeId node) {
    String own = links.traffic().site();
    String site = links.traffic().siteOf(node);
    return links.prices().isLeaf(own)
        && links.prices().isLeaf(site)
        && !site.equals(own)
        && membership.get().member(node).filter(member -> member.status().usable()).isEmpty();
  }
}
