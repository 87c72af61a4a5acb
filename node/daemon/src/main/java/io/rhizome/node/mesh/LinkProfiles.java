// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/** Classifies the links of this node by policy and measurement. Thread-safe; does not block. */
public final class LinkProfiles {
  private final Supplier<MembershipView> membership;
  private final LinkTraffic traffic;
  private volatile BiPredicate<String, String> priced = (site, other) -> false;

  public LinkProfiles(Supplier<MembershipView> membership, LinkTraffic traffic) {
    this.membership = membership;
    this.traffic = traffic;
  }

  /** Sets the test of whether policy gives the link between two sites a price or a cap. */
  public void setPriced(BiPredicate<String, String> priced) {
    this.priced = priced;
  }

  /** Returns the profile of the path to a peer. */
  public LinkProfile to(NodeId peer) {
    Member member = membership.get().members().get(peer);
    return new LinkProfile(
        priced.test(traffic.site(), traffic.siteOf(peer)),
        false,
        member == null ? 0 : Math.max(0, member.rttNanos()));
  }

  /** True if other sites reach a member only through relays. The member may be this node. */
  public boolean dialsOutOnly(NodeId node) {
    Member member = membership.get().members().get(node);
    return member != null && member.relaying().dialsOutOnly();
  }

  /** True if the link between two sites is priced, capped, or known to be thin. */
  public boolean isMetered(String site, String other) {
    return priced.test(site, other);
  }
}
