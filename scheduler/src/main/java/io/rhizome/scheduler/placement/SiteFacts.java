// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import java.util.Collections;
import java.util.Map;

/**
 * The current prices and limits of a site.
 *
 * @param pricePerHour the price of compute, on one scale for all sites
 * @param powerBudgetWatts the most that its nodes may draw together; infinite without a budget
 * @param links its links, by the name of the other site
 */
public record SiteFacts(double pricePerHour, double powerBudgetWatts, Map<String, Link> links) {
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

    /** Combines the descriptions that both ends give. The stricter value holds. */
    Link and(Link other) {
      return new Link(
          Math.max(pricePerGb, other.pricePerGb),
          Math.min(remainingBytes, other.remainingBytes),
          outageExpected || other.outageExpected);
    }
  }

  boolean hasPowerBudget() {
    return Double.isFinite(powerBudgetWatts);
  }
}
