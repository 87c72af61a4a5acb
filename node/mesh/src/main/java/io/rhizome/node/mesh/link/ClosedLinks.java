// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.link;

import io.rhizome.gossip.Member;
import io.rhizome.scheduler.LinkState;
import io.rhizome.scheduler.placement.SiteFacts;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * The links of all sites that have a spent cap or an expected outage. Immutable.
 *
 * @param bySite for each site, the states by the other site, or by {@link SiteFacts#ALL_SITES} for
 *     its uplink
 */
public record ClosedLinks(Map<String, Map<String, LinkState>> bySite)
    implements BiPredicate<Member, Member> {
  public static final ClosedLinks NONE = new ClosedLinks(Map.of());

  /** Returns the state of the link between the sites of two members. */
  public LinkState between(Member one, Member other) {
    String here = one.state().labels().getOrDefault("site", "");
    String there = other.state().labels().getOrDefault("site", "");
    LinkState outward = stateAt(here, there);
    return outward == LinkState.OPEN ? stateAt(there, here) : outward;
  }

  private LinkState stateAt(String site, String to) {
    Map<String, LinkState> links = bySite.get(site);
    return links == null || site.equals(to)
        ? LinkState.OPEN
        : links.getOrDefault(to, links.getOrDefault(SiteFacts.ALL_SITES, LinkState.OPEN));
  }

  @Override
  public boolean test(Member one, Member other) {
    return !bySite.isEmpty() && between(one, other) != LinkState.OPEN;
  }
}
