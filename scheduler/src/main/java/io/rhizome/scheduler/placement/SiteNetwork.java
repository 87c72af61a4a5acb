// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.gossip.NodeId;

/** The sites of a mesh and the distances in it. No method blocks or throws. */
public interface SiteNetwork {
  /** The facts of a site; {@link SiteFacts#NONE} if policy does not describe it. */
  SiteFacts site(String name);

  /** The round-trip time between two nodes; negative if unknown. */
  long rttNanos(NodeId one, NodeId other);
}
