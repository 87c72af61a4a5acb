// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.rollup;

import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.observability.reports.history.FeedSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Decides which feeds a node pulls, and from whom. Stateless. */
final class FeedPlan {
  /** A node of up to this rank may have been an owner before two others joined. */
  private static final int FORMER_OWNERS = 4;

  private FeedPlan() {}

  /** A feed at one peer. */
  record Key(ReportingNode peer, FeedSource source) {
    /** The site that the feed's records belong to. */
    String site() {
      return source instanceof FeedSource.OfSite of ? of.site() : peer.site();
    }
  }

  /** The reason for pulling a feed, and the second of each minute at which it is due. */
  enum Role {
    /** A site's owner collects a node's reports. */
    NODE(2),
    /** A site's owner takes what only the other owner has received. */
    CO_OWNER(7),
    /** A region's keeper collects a site's reports from its first owner. */
    SITE(10),
    /** A region's keeper asks a site's second owner while the first one fails. */
    STANDBY(10),
    /** A new owner or keeper takes over an earlier one's history, once. */
    HANDOVER(0);

    final int dueSecond;

    Role(int dueSecond) {
      this.dueSecond = dueSecond;
    }

    /** True if the feed holds copies. They are taken first, which spares nodes and sites. */
    boolean isCopy() {
      return this == CO_OWNER || this == HANDOVER;
    }
  }

  static Map<Key, Role> of(ReportingNode self, ReportOwners owners) {
    Map<Key, Role> plan = new LinkedHashMap<>();
    List<ReportingNode> siteOwners = owners.ofSite(self.site());
    boolean ownsSite = siteOwners.contains(self);
    if (ownsSite) {
      FeedSource site = new FeedSource.OfSite(self.site());
      List<ReportingNode> nodes = owners.siteOrder(self.site());
      nodes.forEach(node -> plan.put(new Key(node, new FeedSource.OfNode(node)), Role.NODE));
      nodes.stream()
          .limit(FORMER_OWNERS)
          .filter(node -> !node.equals(self))
          .forEach(node ->
              plan.put(
                  new Key(node, site), siteOwners.contains(node) ? Role.CO_OWNER : Role.HANDOVER));
    }
    List<String> helped = owners.regionsHelpedBy(self, FORMER_OWNERS);
    for (String region : owners.regions()) {
      boolean mayKeep =
          region.equals(owners.regionOf(self.site()))
              || owners.sitesIn(region).size() == 1
              || helped.contains(region);
      if (mayKeep && owners.keepersOf(region).contains(self)) {
        owners.sitesIn(region).stream()
            .filter(site -> !(ownsSite && site.equals(self.site())))
            .forEach(site -> addSite(plan, self, owners, site));
      }
    }
    return plan;
  }

  private static void addSite(
      Map<Key, Role> plan, ReportingNode self, ReportOwners owners, String site) {
    FeedSource source = new FeedSource.OfSite(site);
    String region = owners.regionOf(site);
    List<ReportingNode> earlier = new ArrayList<>(owners.keepersOf(region));
    owners.regionOrder(region).stream().limit(FORMER_OWNERS).forEach(earlier::add);
    earlier.stream()
        .filter(node -> !node.equals(self) && !owners.isMetered(self.site(), node.site()))
        // A node of the site needs the lists of nodes, which copies outside of it lack.
        .filter(node -> !site.equals(self.site()) || site.equals(node.site()))
        .forEach(node -> plan.put(new Key(node, source), Role.HANDOVER));
    Role role = Role.SITE;
    for (ReportingNode owner : owners.ofSite(site)) {
      plan.put(new Key(owner, source), role);
      role = Role.STANDBY;
    }
  }
}
