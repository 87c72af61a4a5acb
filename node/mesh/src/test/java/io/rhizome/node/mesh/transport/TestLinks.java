// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.link.LinkTraffic;
import java.util.TreeMap;

/** Link profiles for tests. */
public final class TestLinks {
  private TestLinks() {}

  /** The links of a node that has no site and knows no member. */
  public static LinkProfiles none() {
    return between("", "");
  }

  /** The links of a node whose peers are all in one other site. */
  public static LinkProfiles between(String site, String other) {
    MembershipView alone =
        new MembershipView(NodeId.of(new byte[NodeId.BYTES]), 0, new TreeMap<>());
    return new LinkProfiles(() -> alone, new LinkTraffic(site, any -> other));
  }
}
