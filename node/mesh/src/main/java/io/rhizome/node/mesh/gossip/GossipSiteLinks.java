// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.gossip;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.port.SiteLinks;
import io.rhizome.node.mesh.transport.LinkProfiles;

/** Tells gossip the enrolled site of each node, and which links are metered. */
public final class GossipSiteLinks implements SiteLinks {
  private final LinkProfiles links;

  public GossipSiteLinks(LinkProfiles links) {
    this.links = links;
  }

  @Override
  public String siteOf(NodeId node) {
    return links.traffic().siteOf(node);
  }

  @Override
  public boolean isMetered(NodeId peer) {
    return links.directlyTo(peer).isMetered();
  }

  @Override
  public boolean isLeaf(String site) {
    return links.prices().isLeaf(site);
  }
}
