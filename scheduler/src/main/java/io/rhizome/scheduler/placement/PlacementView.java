// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.scheduler.Place;

/** A node's current knowledge of the mesh. No method blocks or throws. */
public interface PlacementView extends SiteNetwork {
  /** The members, this node included. */
  MembershipView membership();

  /** The place of a member according to policy. */
  Place place(Member member);

  /** True if the link from this node to a peer is priced, capped or thin. */
  default boolean isMetered(NodeId peer) {
    return false;
  }

  /**
   * A node owns a shard only if no node with a lower rank answers. All nodes must give the same
   * rank.
   */
  default int dutyRank(NodeId node) {
    return 0;
  }

  /** False for a model that cannot be copied because it belongs to an attached engine. */
  boolean hasFiles(Residency advertised);
}
