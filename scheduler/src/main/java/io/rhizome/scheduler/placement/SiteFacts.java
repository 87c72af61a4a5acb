// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import java.util.Collections;
import java.util.Map;

/**
 * The current prices and limits of a site.
 *
 * @param pricePerHour the price of compute, on one scale for all sites
 * @param powerBudgetWatts the most that its nodes may draw together; infinite without a budget
 * @param links its links that policy names, by the name of the other site
 * @param uplink the link that all its traffic crosses
 * @param toPricedSites the link that its traffic to another priced site crosses, unless policy
 *     names a link between them; free unless this site is priced
 */
public record SiteFacts(
    double pricePerHour,
    double powerBudgetWatts,
    Map<String, Link> links,
    Link uplink,
    Link toPricedSites) {
  /** Stands for all other sites together, in place of a name. No site can have this name. */
  public static final String ALL_SITES = "*";

  /** A site without prices and limits. */
  public static final SiteFacts NONE =
      new SiteFacts(0, Double.POSITIVE_INFINITY, Collections.emptyMap());

  /**
   * A link between two sites.
   *
   * @param remainingBytes the rest of its monthly cap; {@link Long#MAX_VALUE} without a cap
   * @param outageExpected true if an expected outage has begun or begins soon
   */
  public record Link(double pricePerGb, long remainingBytes, boolean outageExpected) {
    /** A link without price and limits. */
    public static final Link FREE = new Link(0, Long.MAX_VALUE, false);

    /** True if the link has a price or a cap. */
    public boolean isMetered() {
      return pricePerGb > 0 || remainingBytes != Long.MAX_VALUE;
    }

    /** Returns the path over this link and then another. Each charges its price. */
    Link then(Link next) {
      return new Link(
          pricePerGb + next.pricePerGb,
          Math.min(remainingBytes, next.remainingBytes),
          outageExpected || next.outageExpected);
    }

    /** Combines the descriptions that both ends give. The stricter value holds. */
    Link and(Link other) {
      return new Link(
          Math.max(pricePerGb, other.pricePerGb),
          Math.min(remainingBytes, other.remainingBytes),
          outageExpected || other.outageExpected);
    }
  }

  /** Creates the facts of a site that has only named links. */
  public SiteFacts(double pricePerHour, double powerBudgetWatts, Map<String, Link> links) {
    this(pricePerHour, powerBudgetWatts, links, Link.FREE, Link.FREE);
  }

  /** Returns the terms of the traffic between two different sites. */
  public static Link between(String name, SiteFacts site, String otherName, SiteFacts other) {
    Link uplinks = site.uplink.then(other.uplink);
    if (site.links.containsKey(otherName) || other.links.containsKey(name)) {
      return site.links
          .getOrDefault(otherName, Link.FREE)
          .and(other.links.getOrDefault(name, Link.FREE))
          .and(new Link(0, uplinks.remainingBytes(), uplinks.outageExpected()));
    }
    return site.toPricedSites.isMetered() && other.toPricedSites.isMetered()
        ? site.toPricedSites.then(other.toPricedSites)
        : uplinks;
  }

  public boolean hasPowerBudget() {
    return Double.isFinite(powerBudgetWatts);
  }
}
